import { inPath, request } from './api.js'
import { change, confirmed, drawTable, el, say } from './dom.js'
import { count, duration, fullTime, plural, shortPeer } from './format.js'
import { refreshing } from './refresh.js'

const state = { ns: undefined, locks: [], more: 0 }
const REFRESH_MS = 2_000
/** Each name costs the group a request, so the page shows only the first locks and waiters. */
const MAX_LOCKS = 30
const MAX_WAITERS = 5

async function load (app) {
  const { ns } = state
  // From before the request. After a merge, the gateway then refuses the lease id, which may be another holder's.
  const { clusterId } = app.group
  const { locks } = await request('locks', { query: { ns } })
  const oldest = locks.toSorted((a, b) => Date.parse(a.heldSince) - Date.parse(b.heldSince)).slice(0, MAX_LOCKS / 3)
  const wanted = new Set([...oldest, ...locks.toSorted((a, b) => b.waiting - a.waiting)])
  const shown = [...wanted].slice(0, MAX_LOCKS).sort((a, b) => a.name.localeCompare(b.name))
  const details = await Promise.all(shown.map(async ({ name }) => await request(`locks/${inPath(name)}`, { query: { ns, waiters: MAX_WAITERS } })))
  // The user may have chosen another namespace in the meantime.
  if (ns !== state.ns) return
  Object.assign(state, { clusterId, locks: details.filter(({ holder }) => holder !== undefined), more: locks.length - shown.length })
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

function drawEndButton (app, name, holder) {
  const { ns, clusterId } = state
  const warning = `The next waiter gets the lock at once. This does not stop ${nameOf(holder)}: it may go on working beside the next holder, ` +
    'unless its writes check the token. If you can, stop that process instead.'
  return el('button', {
    type: 'button', class: 'small danger',
    onclick: change(async () => {
      if (!await confirmed(`End the lease of the holder of ${name}?`, warning, 'End lease')) return
      await request(`leases/${holder.lease}`, { method: 'DELETE', query: { ns }, headers: { 'Raft-Cluster-Id': clusterId } })
      say(`${nameOf(holder)} no longer holds ${name}`)
      await load(app)
    })
  }, 'End lease')
}

function drawLock (app, { name, holder, heldSince, waiting, waiters }) {
  return el('section', { class: 'card lock', 'data-key': name },
    el('h2', null, name),
    heldSince !== undefined && el('p', { class: 'note' }, `Held since ${fullTime(heldSince)} (${duration(Math.max(0, app.mesh.at - Date.parse(heldSince)))})`),
    drawTable(['Turn', 'Who', 'Token', 'Lease left'], [holder, ...waiters].map(drawContender)),
    waiting > waiters.length && el('p', { class: 'note' }, `and ${plural(waiting - waiters.length, 'more waiter')}`),
    app.mayChange && el('menu', null, drawEndButton(app, name, holder)))
}

export const locks = {
  enter (app) {
    Object.assign(state, { ns: app.group.namespace, locks: [], more: 0 })
    refresh.start(app)
  },
  leave () { refresh.stop() },
  draw: app => state.locks.length === 0
    ? el('section', { class: 'card empty' }, el('p', null, 'No lock is held in this namespace'))
    : [
        el('div', { class: 'grid' }, state.locks.map(lock => drawLock(app, lock))),
        state.more > 0 && el('p', { class: 'note' }, `These locks are the oldest, or have the most waiters. At least ${count(state.more)} more are held.`)
      ]
}
