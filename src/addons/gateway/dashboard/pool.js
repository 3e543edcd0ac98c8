import { request } from './api.js'
import { change, confirmed, drawTable, el, say, svg } from './dom.js'
import { bytes, count, labelsOf, plural } from './format.js'
import { refreshing } from './refresh.js'

const REFRESH_MS = 2_000
/** Age from which a status is marked as old, in ms. */
const OLD_MS = 5_000
/** The last status of each pool by its name, or the error of the last request. */
const pools = new Map()

async function load (app) {
  await Promise.all(app.pools.map(async pool => {
    pools.set(pool, await request('pool', { query: { pool } }).then(status => ({ status, at: performance.now() }), error => ({ error })))
  }))
  app.draw()
}

const refresh = refreshing(REFRESH_MS, load)

const drawRest = (shown, all) => all > shown && el('p', { class: 'note' }, `and ${count(all - shown)} more`)

function drawFigures ({ nodes, namespaces, lackingCount, moveCount, backups }) {
  const up = nodes.filter(({ state }) => state === 'up').length
  const figure = (title, value, isBad = false) => el('div', { class: `figure ${isBad ? 'warn' : ''}` },
    el('h3', null, title), el('p', { class: 'value' }, value))
  return el('div', { class: 'totals' },
    figure('Nodes up', `${count(up)} of ${count(nodes.length)}`, up < nodes.length),
    figure('Namespaces', count(namespaces)),
    figure('Lack a copy', count(lackingCount), lackingCount > 0),
    figure('Moving', count(moveCount)),
    backups !== undefined && figure('Backups behind', count(backups.behindCount), backups.behindCount > 0))
}

function drawDrain (app, pool, { peer, draining }, label) {
  return el('td', { class: 'actions' }, el('button', {
    type: 'button', class: 'small', 'aria-label': draining ? 'Cancel drain' : undefined,
    onclick: change(async () => {
      if (!draining && !await confirmed(`Drain ${label}?`, 'All its copies move to other nodes, and it gets no new ones.', 'Drain')) return
      await request(`pool/nodes/${peer}/drain`, { method: draining ? 'DELETE' : 'PUT', query: { pool } })
      say(draining ? `${label} takes copies again` : `${label} is draining`)
      await load(app)
    })
  }, draining ? 'Cancel' : 'Drain'))
}

function drawState ({ state, draining, copies }) {
  if (state !== 'up') return el('span', { class: `pill ${state === 'lost' ? 'bad' : 'warn'}` }, state)
  return el('span', { class: `pill ${draining ? '' : 'good'}` }, !draining ? 'up' : copies > 0 ? 'draining' : 'drained')
}

function drawDisk ({ disk, diskStalled, failure }) {
  if (failure !== undefined) return el('span', { class: 'pill bad', title: failure }, 'failed')
  if (diskStalled === true) return el('span', { class: 'pill bad' }, 'stalled')
  if (disk === undefined) return '–'
  const free = `${bytes(disk.freeBytes)} free`
  return disk.state === 'ok' ? free : el('span', { class: `pill ${disk.state === 'full' ? 'bad' : 'warn'}` }, `${disk.state}: ${free}`)
}

function drawNodes (app, { name, nodes, planner }, labelOf) {
  const hasActions = app.mayChange && app.isAdmin
  const most = Math.max(1, ...nodes.map(({ copies }) => copies))
  const sorted = nodes.toSorted((a, b) => labelOf(a.peer).localeCompare(labelOf(b.peer), 'en', { numeric: true }))
  return el('section', { class: 'card' },
    el('h2', null, 'Nodes', el('span', { class: 'note' }, planner === undefined ? 'no node plans moves now' : `${labelOf(planner)} plans the moves`)),
    drawTable(['Node', 'Zone', 'State', 'Copies', 'Disk', ...(hasActions ? [el('span', { class: 'sr' }, 'Actions')] : [])], sorted.map(node => {
      return el('tr', { 'data-key': node.peer },
        el('td', { title: node.peer }, labelOf(node.peer)),
        el('td', null, node.zone ?? '–'),
        el('td', null, drawState(node)),
        el('td', null,
          svg('svg', { viewBox: '0 0 100 8', preserveAspectRatio: 'none', class: `bar ${node.state === 'up' ? '' : 'late'}`, 'aria-hidden': 'true' },
            svg('rect', { width: 100, height: 8, class: 'ground' }), svg('rect', { width: Math.round(100 * node.copies / most), height: 8 })),
          count(node.copies), node.failedCopies !== undefined && ` (${count(node.failedCopies)} failed)`),
        el('td', null, drawDisk(node)),
        hasActions && drawDrain(app, name, node, labelOf(node.peer)))
    }), { stacked: true }))
}

function drawLacking ({ lacking, lackingCount, replicas }) {
  return el('section', { class: 'card' },
    el('h2', null, 'Namespaces that lack a copy'),
    lackingCount === 0
      ? el('p', { class: 'empty' }, 'Every namespace has all its copies')
      : drawTable(['Name', 'Copies', 'State'], lacking.toSorted((a, b) => a.copies - b.copies).map(({ name, copies, hasMajority }) => {
          return el('tr', { 'data-key': name },
            el('td', { class: 'long' }, name),
            el('td', null, `${copies} of ${replicas}`),
            el('td', null, el('span', { class: `pill ${hasMajority ? 'warn' : 'bad'}` }, hasMajority ? 'at risk' : 'no majority')))
        })),
    drawRest(lacking.length, lackingCount))
}

function drawMoves ({ moves, moveCount }, labelOf) {
  const drawPeers = peers => el('td', { class: 'long' }, peers.map(labelOf).join(', ') || '–')
  return el('section', { class: 'card' },
    el('h2', null, 'Moves under way'),
    moveCount === 0
      ? el('p', { class: 'empty' }, 'No namespace is moving')
      : drawTable(['Name', 'From', 'To'], moves.map(({ name, from, to }) => {
          return el('tr', { 'data-key': name }, el('td', { class: 'long' }, name), drawPeers(from), drawPeers(to))
        })),
    drawRest(moves.length, moveCount))
}

function drawPool (app, name) {
  const { status, at, error } = pools.get(name) ?? {}
  const heading = el('h2', null, name)
  if (error !== undefined) return [heading, el('p', { class: 'warning bad' }, el('strong', null, 'The status cannot be read'), el('span', null, error.message))]
  if (status === undefined) return [heading, el('p', { class: 'empty' }, 'Loading…')]
  const labelOf = labelsOf(status.nodes)
  const ageMs = status.ageMs + performance.now() - at
  return [
    el('h2', null, name, el('span', { class: 'note' }, `${plural(status.replicas, 'copy', 'copies')} of each namespace`)),
    ...ageMs < OLD_MS ? [] : [el('p', { class: 'warning' }, el('span', null, `This status is ${count(Math.round(ageMs / 1_000))} s old`))],
    ...status.alarms.map(alarm => el('p', { class: 'warning bad' }, el('span', null, alarm))),
    drawFigures(status),
    drawNodes(app, status, labelOf),
    el('div', { class: 'halves' }, drawLacking(status), drawMoves(status, labelOf))
  ]
}

export const pool = {
  /** The page also works on a node that hosts no namespace. */
  isForNode: true,
  enter (app) { refresh.start(app) },
  leave () { refresh.stop() },
  draw: app => app.pools.flatMap(name => drawPool(app, name))
}
