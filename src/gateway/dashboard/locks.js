import { inPath, request } from './api.js'
import { drawTable, el } from './dom.js'
import { count, duration, plural, shortPeer } from './format.js'
import { refreshing } from './refresh.js'

const state = { ns: undefined, locks: [], more: 0 }
const REFRESH_MS = 2_000
/** Each name costs the group a request, so the page shows only the first locks and waiters. */
const MAX_LOCKS = 30
const MAX_WAITERS = 5

async function load (app) {
  const { ns } = state
  const { locks } = await request('locks', { query: { ns } })
  const shown = locks.toSorted((a, b) => b.waiting - a.waiting).slice(0, MAX_LOCKS).sort((a, b) => a.name.localeCompare(b.name))
  const details = await Promise.all(shown.map(async ({ name }) => await request(`locks/${inPath(name)}`, { query: { ns, waiters: MAX_WAITERS } })))
  // The user may have chosen another namespace in the meantime.
  if (ns !== state.ns) return
  Object.assign(state, { locks: details.filter(({ holder }) => holder !== undefined), more: locks.length - shown.length })
  app.draw()
}

const refresh = refreshing(REFRESH_MS, load)

const nameOf = ({ by, lease }) => by === undefined ? `lease ${lease}` : by.startsWith('token:') ? by : shortPeer(by)

function drawContender (contender, position) {
  const { by, token, remaining } = contender
  return el('tr', { 'data-key': token },
    el('td', null, el('span', { class: position === 0 ? 'pill good' : 'pill' }, ['holds', 'next'][position] ?? `#${position}`)),
    el('td', { class: 'who', title: by }, nameOf(contender)),
    el('td', null, String(token)),
    el('td', null, remaining === undefined ? '–' : duration(remaining)))
}

function drawLock ({ name, holder, waiting, waiters }) {
  return el('section', { class: 'card lock', 'data-key': name },
    el('h2', null, name),
    drawTable(['Turn', 'Who', 'Token', 'Lease left'], [holder, ...waiters].map(drawContender)),
    waiting > waiters.length && el('p', { class: 'note' }, `and ${plural(waiting - waiters.length, 'more waiter')}`))
}

export const locks = {
  enter (app) {
    Object.assign(state, { ns: app.group.namespace, locks: [], more: 0 })
    refresh.start(app)
  },
  leave () { refresh.stop() },
  draw: () => state.locks.length === 0
    ? el('section', { class: 'card empty' }, el('p', null, 'No lock is held in this namespace'))
    : [
        el('div', { class: 'grid' }, state.locks.map(drawLock)),
        state.more > 0 && el('p', { class: 'note' }, `These locks have the most waiters. At least ${count(state.more)} more are held.`)
      ]
}
