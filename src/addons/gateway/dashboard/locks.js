import { drawPager, readAddress } from './address.js'
import { inPath, readEach } from './api.js'
import { change, confirmed, drawTable, el, say } from './dom.js'
import { duration, fullTime, plural, shortPeer, visible } from './format.js'

const REFRESH_MS = 2_000
/** Each name costs the group a request, so the page begins with this many locks, and shows only their first waiters. */
const FIRST_LOCKS = 30
const MAX_WAITERS = 5

async function readLocks (get, after, most) {
  const { locks, more } = await get('locks', { after })
  const oldest = locks.toSorted((a, b) => Date.parse(a.heldSince) - Date.parse(b.heldSince)).slice(0, FIRST_LOCKS / 3)
  const wanted = new Set([...oldest, ...locks.toSorted((a, b) => b.waiting - a.waiting)])
  const shown = [...wanted].slice(0, most).sort((a, b) => a.name.localeCompare(b.name))
  const details = await readEach(shown, async ({ name }) => await get(`locks/${inPath(name)}`, { waiters: MAX_WAITERS }))
  const held = details.filter(({ holder }) => holder !== undefined)
  return { held, hidden: locks.length - shown.length, last: more ? locks.at(-1).name : undefined }
}

const nameOf = ({ by, lease }) => by === undefined ? `lease ${lease}` : by.startsWith('token:') ? by : shortPeer(by)

function drawContender (contender, position) {
  const { by, token, remaining } = contender
  return el('tr', { 'data-key': token },
    el('td', null, el('span', { class: position === 0 ? 'pill good' : 'pill' }, ['holds', 'next'][position] ?? `#${position}`)),
    el('td', { class: 'who', title: by }, nameOf(contender)),
    el('td', null, String(token)),
    el('td', null, remaining === undefined ? '–' : duration(remaining)))
}

function drawEndButton (app, { name, holder }) {
  const warning = `The next waiter gets the lock at once. This does not stop ${nameOf(holder)}: it may go on working beside the next holder, ` +
    'unless its writes check the token. If you can, stop that process instead. ' +
    'If it has taken the lock for an HTTP caller, stop the caller.'
  return el('button', {
    type: 'button', class: 'small danger',
    onclick: change(async () => {
      if (!await confirmed(`End the lease of the holder of ${visible(name)}?`, warning, 'End lease')) return
      // After a merge, the gateway refuses the lease id, which may be another holder's.
      await app.send(`leases/${holder.lease}`, { method: 'DELETE', headers: { 'Raft-Cluster-Id': app.clusterId } })
      say(`${nameOf(holder)} no longer holds ${visible(name)}`)
      await app.refresh()
    })
  }, 'End lease')
}

function drawLock (app, lock) {
  const { name, holder, heldSince, waiting, waiters } = lock
  return el('section', { class: 'card lock', 'data-key': name },
    el('h2', null, visible(name)),
    heldSince !== undefined && el('p', { class: 'note' }, `Held since ${fullTime(heldSince)} (${duration(Math.max(0, app.mesh.at - Date.parse(heldSince)))})`),
    drawTable(['Turn', 'Who', 'Token', 'Lease left'], [holder, ...waiters].map(drawContender)),
    waiting > waiters.length && el('p', { class: 'note' }, `and ${plural(waiting - waiters.length, 'more waiter')}`),
    app.mayChange && el('menu', null, drawEndButton(app, lock)))
}

export function locks (app) {
  const { after } = readAddress()
  let most = FIRST_LOCKS
  const feed = app.follow('the locks', REFRESH_MS, async get => await readLocks(get, after, most))
  const showMore = () => {
    most += FIRST_LOCKS
    void feed.refresh()
  }
  return () => feed.draw(({ held, hidden, last }) => [
    held.length > 0 && el('div', { class: 'grid' }, held.map(lock => drawLock(app, lock))),
    hidden > 0 && el('p', { class: 'note' }, `Of ${held.length + hidden} locks in the order of their names, these are the oldest, or have the most waiters. `,
      el('button', { type: 'button', class: 'small', onclick: showMore }, `Show ${Math.min(hidden, FIRST_LOCKS)} more`)),
    drawPager('locks', last)
  ], 'No lock is held in this namespace')
}
