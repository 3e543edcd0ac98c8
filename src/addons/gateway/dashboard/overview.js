import { addressOf } from './address.js'
import { drawBackups } from './backups.js'
import { act, drawTable, el, svg } from './dom.js'
import { colourOf, count, duration, plural, shortNamespace, shortPeer, timeOfDay } from './format.js'
import { drawMembers } from './group.js'
import { drawMesh } from './mesh.js'
import { drawQuota } from './quota.js'
import { drawTimeline } from './timeline.js'

/** Whether a group has been without a leader for longer than a change of the leader takes. */
export const hasNoLeader = ({ leader, conditions }) => leader === undefined && !conditions.some(({ code }) => code === 'leader-change')

/** Explains why the node does not show a namespace, or any at all. */
export const absenceOf = ns => `This node serves no namespace${ns === undefined ? '' : ` ${ns}`} that you may see. It may still be starting. ` +
  'A token needs a role in the namespace, and namespaces with a key appear only if the program names them in the option "namespaces"'

const spareText = ({ faultTolerance }) => faultTolerance < 0 ? 'no majority' : String(faultTolerance ?? '?')

/** Draws a form that opens a namespace which is not in the list. */
export const drawOpener = (page, label, placeholder) => el('form', {
  class: 'search', onsubmit: act(({ target }) => { location.hash = addressOf({ page, ns: target.elements.ns.value.trim() }) })
}, el('label', { class: 'note' }, label, el('input', { name: 'ns', type: 'text', required: true, placeholder })), el('button', null, 'Open'))

/** Returns the gravest condition of a group, or undefined if it has only notices. */
export function problemOf ({ conditions }) {
  const found = conditions.find(({ level }) => level === 'error') ?? conditions.find(({ level }) => level === 'warning')
  return found && { level: found.level === 'error' ? 'bad' : 'warn', text: found.message.replace(/^\w/, first => first.toUpperCase()) }
}

/** Entries committed per second, one number for each second. */
function ratesOf (samples) {
  return samples.slice(1).map(({ at, commitIndex }, i) => {
    const before = samples[i]
    return Math.max(0, commitIndex - before.commitIndex) / Math.max(0.5, (at - before.at) / 1_000)
  })
}

function sparkline (values) {
  const [width, height] = [240, 44]
  const most = Math.max(1, ...values)
  const points = values.map((value, i) => [width * i / Math.max(1, values.length - 1), height - 3 - (height - 8) * value / most])
  const line = points.map(([x, y]) => `${x.toFixed(1)},${y.toFixed(1)}`).join(' ')
  return svg('svg', { viewBox: `0 0 ${width} ${height}`, class: 'spark', preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    points.length > 1 && svg('polygon', { points: `0,${height} ${line} ${width},${height}` }), points.length > 1 && svg('polyline', { points: line }))
}

/** A node's name with its colour. */
const drawPeer = (peer, peers) => [el('i', { class: `dot ${peer === undefined ? '' : colourOf(peer, peers)}` }), shortPeer(peer)]

function drawFigures (group, samples, peers) {
  const rates = ratesOf(samples)
  const now = rates.slice(-3).reduce((sum, rate) => sum + rate, 0) / Math.max(1, Math.min(3, rates.length))
  const spare = group.faultTolerance
  const silent = group.members.filter(({ answers }) => answers === false).length
  const answering = group.members.every(({ answers }) => answers) ? 'all members answer' : 'asking the members'
  return el('div', { class: 'figures' },
    el('div', { class: 'figure wide' },
      el('h3', null, 'Log entries per second'),
      el('p', { class: 'value' }, now >= 10 ? count(Math.round(now)) : now.toFixed(1)),
      rates.length > 0 && el('p', { class: 'note' }, `at most ${count(Math.round(Math.max(...rates)))} in the last ${duration(samples.at(-1).at - samples[0].at)}`),
      sparkline(rates)),
    el('div', { class: 'figure' },
      el('h3', null, 'Leader'),
      el('p', { class: 'value', title: group.leader && shortPeer(group.leader) }, drawPeer(group.leader, peers)),
      el('p', { class: 'note' }, `term ${count(group.term)}`)),
    el('div', { class: `figure ${spare === undefined || spare < 1 ? 'warn' : ''}` },
      el('h3', null, 'Voters that may fail'),
      el('p', { class: `value ${spare < 0 ? 'words' : ''}` }, spareText(group)),
      el('p', { class: 'note' }, silent > 0 ? `${plural(silent, 'member')} not answering` : answering)))
}

function drawNamespaces ({ mesh: { namespaces, more }, ns, peers }) {
  return el('section', { class: 'card' },
    el('h2', null, 'Namespaces'),
    drawTable(['Name', 'State', 'Leader', 'Members', 'May fail'], namespaces.map(group => {
      const problem = problemOf(group)
      return el('tr', { class: group.namespace === ns ? 'selected' : '', 'data-key': group.namespace },
        el('td', null, el('a', { href: addressOf({ page: 'overview', ns: group.namespace }) }, group.namespace)),
        el('td', null, el('span', { class: `pill ${problem?.level ?? 'good'}` }, problem === undefined ? 'healthy' : problem.level === 'bad' ? 'broken' : 'at risk')),
        el('td', null, drawPeer(group.leader, peers)),
        el('td', null, String(group.members.length)),
        el('td', null, spareText(group)))
    }), { stacked: true }),
    more > 0 && drawOpener('overview', `${plural(more, 'more namespace')} not shown. Open one by its name`, '/raft/…'))
}

function drawEvents (events) {
  // A loss that has been made good is part of the next line.
  const isOver = ({ type, namespace }, i) => type === 'no-leader' && events.slice(i + 1).some(next => next.namespace === namespace && next.type === 'leader')
  const latest = events.filter((event, i) => !isOver(event, i)).slice(-6).reverse()
  const text = ({ type, leader, term, detail }) => {
    if (type === 'leader') return `${shortPeer(leader)} leads, term ${term}`
    return type === 'no-leader' ? 'lost its leader' : detail
  }
  return el('ol', { class: 'events' }, latest.map(event => el('li', { class: event.type },
    el('time', null, timeOfDay(event.at)), el('span', { class: 'where' }, event.namespace), el('span', null, text(event)))))
}

function drawOverview (app) {
  const { mesh, group, samples, peers } = app
  const { events } = mesh
  if (group === undefined) {
    const absence = app.isTenant ? `This node has no copy of ${app.ns}. The other pages read it from the nodes that have one` : absenceOf(app.ns)
    return el('p', { class: 'empty', 'data-key': 'empty' }, mesh.asked === app.ns ? absence : 'Loading…')
  }
  const leads = new Map(peers.map(peer => [peer, mesh.namespaces.filter(({ leader }) => leader === peer).map(({ namespace }) => shortNamespace(namespace))]))
  const rates = ratesOf(samples.get(group.namespace) ?? [])
  return [
    el('div', { class: 'columns' },
      el('section', { class: 'card picture' },
        el('h2', null, 'Mesh', el('span', { class: 'note' }, `seen by ${shortPeer(mesh.self)}`)),
        drawMesh({ peers, group, leads, isWriting: (rates.at(-1) ?? 0) > 0 })),
      drawFigures(group, samples.get(group.namespace) ?? [], peers)),
    drawMembers(app),
    group.quota !== undefined && drawQuota(group),
    group.backups !== undefined && drawBackups(group.backups),
    el('section', { class: 'card' },
      el('h2', null, 'Leaders over time', el('span', { class: 'note legend' }, peers.map(peer => el('span', null, drawPeer(peer, peers))))),
      drawTimeline({ namespaces: mesh.namespaces, events, now: mesh.at, peers }),
      drawEvents(events)),
    mesh.namespaces.length > 1 && drawNamespaces(app)
  ]
}

export const overview = app => () => drawOverview(app)

export const sinceText = (at, now) => at === undefined ? '–' : `${duration(now - at)} ${at > now ? 'from now' : 'ago'}`
