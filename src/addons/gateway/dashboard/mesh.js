import { svg } from './dom.js'
import { colourOf, fittedPeer, shortPeer } from './format.js'

const RADIUS = 37
/** A phone gets a smaller picture, so that its text stays readable. `x`: half of the width that the nodes use. */
const sizes = { wide: { width: 680, height: 400, x: 220 }, narrow: { width: 380, height: 370, x: 125 } }
const narrow = matchMedia('(max-width: 600px)')
/** Room for a node with its labels, at the upper and lower edge. */
const EDGE = 90

/** Places the nodes on an ellipse, the first one on top. Upper nodes have their labels above them, where no links are. */
function positions (peers, { width, height, x }) {
  if (peers.length === 1) return new Map([[peers[0], { x: width / 2, y: height / 2, isUpper: false }]])
  const angles = peers.map((_, i) => 2 * Math.PI * i / peers.length - (peers.length === 2 ? Math.PI : Math.PI / 2))
  const [top, bottom] = [Math.min(...angles.map(Math.sin)), Math.max(...angles.map(Math.sin))]
  return new Map(peers.map((peer, i) => {
    const sine = Math.sin(angles[i])
    const part = peers.length === 2 ? 0.5 : (sine - top) / (bottom - top)
    return [peer, { x: width / 2 + x * Math.cos(angles[i]), y: EDGE + (height - 2 * EDGE) * part, isUpper: sine < -0.1 }]
  }))
}

const MAX_LEADS = 22
/** Number of characters that fit into the circle of a node. */
const MAX_NAME = 8

/** Names what a node leads, as far as there is room. `namespaces`: without `/raft/`. */
function leadsText (namespaces) {
  const [first = '', ...others] = namespaces
  const all = namespaces.join(', ')
  if (all.length <= MAX_LEADS) return all
  return `${first.length > MAX_LEADS ? `${first.slice(0, MAX_LEADS)}…` : first}${others.length === 0 ? '' : ` and ${others.length} more`}`
}

/**
 * Draws the nodes with the links between them. `group`: the selected namespace; `leads`: the namespaces that each node leads; `isWriting`:
 * whether the group commits entries now.
 */
export function drawMesh ({ peers, group, leads, isWriting }) {
  const size = narrow.matches ? sizes.narrow : sizes.wide
  const at = positions(peers, size)
  const members = new Map(group.members.map(member => [member.peer, member]))
  const isUp = peer => members.get(peer)?.answers !== false
  const links = peers.flatMap((from, i) => peers.slice(i + 1).map(to => ({ from, to })))
    .filter(({ from, to }) => members.has(from) && members.has(to))
  const title = `${group.namespace}: ${group.members.length} members, led by ${shortPeer(group.leader)}`
  return svg('svg', { viewBox: `0 0 ${size.width} ${size.height}`, class: 'mesh', role: 'img', 'aria-label': title },
    links.map(({ from, to }) => drawLink({ from, to, at, members, isUp: isUp(from) && isUp(to), group, isWriting })),
    peers.map(peer => drawNode({ peer, at: at.get(peer), member: members.get(peer), isLeader: peer === group.leader, peers, leads: leads.get(peer) ?? [] })))
}

function drawLink ({ from, to, at, members, isUp, group: { leader, relayed = [] }, isWriting }) {
  const relay = relayed.find(({ between }) => between.includes(from) && between.includes(to))?.relay
  const [a, b] = from === leader ? [at.get(from), at.get(to)] : [at.get(to), at.get(from)]
  const known = [members.get(from).connections?.[to], members.get(to).connections?.[from]].filter(ms => typeof ms === 'number')
  const latency = known.length === 0 ? undefined : Math.min(...known)
  const flows = isUp && isWriting && (from === leader || to === leader)
  const [x, y] = [(a.x + b.x) / 2, (a.y + b.y) / 2]
  const delay = latency === undefined ? [] : [latency < 1 ? '<1 ms' : `${Math.round(latency)} ms`]
  const label = [...(relay === undefined ? [] : ['relayed']), ...delay].join(', ')
  return svg('g', { class: `link ${isUp ? '' : 'down'} ${flows ? 'flows' : ''} ${relay === undefined ? '' : 'relayed'}` },
    relay !== undefined && svg('title', null, `through the relay ${shortPeer(relay)}`),
    svg('line', { x1: a.x, y1: a.y, x2: b.x, y2: b.y }),
    isUp && label !== '' && svg('text', { x, y: y + 4 }, label))
}

function drawNode ({ peer, at: { x, y, isUpper }, member, isLeader, peers, leads }) {
  const state = member === undefined ? 'outside' : member.answers === false ? 'down' : isLeader ? 'leader' : member.voter ? 'follower' : 'learner'
  const [first, second] = isUpper ? [-RADIUS - 32, -RADIUS - 15] : [RADIUS + 24, RADIUS + 41]
  const label = { outside: 'not a member', down: 'no answer', leader: 'leader', follower: 'follower', learner: 'learner' }[state]
  return svg('g', { class: `node ${state} ${colourOf(peer, peers)}`, transform: `translate(${x} ${y})` },
    svg('title', null, `${shortPeer(peer)} (${peer}): ${label}${leads.length === 0 ? '' : `, leads ${leads.join(', ')}`}`),
    isLeader && svg('circle', { r: RADIUS + 8, class: 'halo' }),
    svg('circle', { r: RADIUS, class: 'disc' }),
    svg('text', { y: 5, class: 'name' }, fittedPeer(peer, MAX_NAME)),
    svg('text', { y: isUpper && leads.length === 0 ? second : first, class: 'role' }, label),
    leads.length > 0 && svg('text', { y: second, class: 'leads' }, `leads ${leadsText(leads)}`))
}
