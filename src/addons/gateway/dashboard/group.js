import { request } from './api.js'
import { change, confirmed, drawTable, el, say, svg } from './dom.js'
import { bytes, colourOf, count, duration, fullTime, shortPeer } from './format.js'

/** How many committed entries a member still lacks, as a bar: full means none. For a silent member, since when it is so. */
function drawLag ({ behind, unreachableSince: since }, now) {
  if (since !== undefined) return el('span', { class: 'note' }, `unreachable since ${fullTime(since)} (at least ${duration(now - since)})`)
  if (behind === undefined) return '–'
  const part = behind === 0 ? 100 : Math.max(4, 100 - 20 * Math.log10(1 + behind))
  return [
    svg('svg', { viewBox: '0 0 100 8', preserveAspectRatio: 'none', class: `bar ${part < 60 ? 'late' : ''}`, 'aria-hidden': 'true' },
      svg('rect', { width: 100, height: 8, class: 'ground' }), svg('rect', { width: Math.round(part), height: 8 })),
    el('span', { class: 'note' }, behind === 0 ? 'up to date' : `${count(behind)} behind`)
  ]
}

function drawFreeSpace (disk) {
  if (disk === undefined || disk.state === 'ok') return bytes(disk?.freeBytes)
  const title = `Less than the reserve of ${bytes(disk.reserveBytes)}`
  return el('span', { class: `pill ${disk.state === 'full' ? 'bad' : 'warn'}`, title }, `${bytes(disk.freeBytes)}, ${disk.state}`)
}

const roleOf = ({ peer, voter, answers }, leader) => {
  return answers === false ? 'no answer' : peer === leader ? 'leader' : voter ? 'follower' : 'learner'
}

/** Changes of the members, each behind a question. */
function drawActions (app, { peer, voter, answers }) {
  const { group, refresh } = app
  const ns = group.namespace
  const name = shortPeer(peer)
  const action = (label, title, text, send, kind = '') => el('button', {
    type: 'button', class: `small ${kind}`,
    onclick: change(async () => {
      if (!await confirmed(title, text, label)) return
      await send()
      say(`Done: ${label.toLowerCase()} ${name}`)
      refresh()
    })
  }, label)
  const member = `members/${peer}`
  return el('td', { class: 'actions' },
    voter && answers !== false && peer !== group.leader && action('Make leader', `Make ${name} the leader?`, `It takes over ${ns} from ${shortPeer(group.leader)}.`,
      async () => { await request('leader', { method: 'POST', query: { ns }, body: { peer } }) }),
    voter
      ? action('Take vote', `Take the vote of ${name}?`, 'It keeps its data and becomes a learner.',
        async () => { await request(member, { method: 'PUT', query: { ns }, body: { voter: false } }) })
      : action('Give vote', `Give ${name} a vote?`, 'It then counts for the majority, until you take its vote. An even number of voters survives no more failures than one voter less.',
        async () => {
          const result = await request(member, { method: 'PUT', query: { ns }, body: { voter: true } })
          if (result?.voter === false) throw new Error(`${name} is a member, but has no vote: ${result.reason}`)
        }),
    action('Remove', `Remove ${name} from ${ns}?`, 'It can return only after somebody adds it again. A change that would stop the group is refused.',
      async () => { await request(member, { method: 'DELETE', query: { ns } }) }, 'danger'))
}

export function drawMembers (app) {
  const { group, peers, mayChange, isAdmin } = app
  const hasActions = mayChange && isAdmin
  const headings = ['Node', 'Address', 'Role', 'Entries', 'Log on disk', 'Data directory', 'Free space', ...(hasActions ? [el('span', { class: 'sr' }, 'Actions')] : [])]
  return el('section', { class: 'card' },
    el('h2', null, 'Members', el('span', { class: 'note' }, group.namespace)),
    drawTable(headings, group.members.map(member => {
      const role = roleOf(member, group.leader)
      return el('tr', { 'data-key': member.peer },
        el('td', { title: member.peer }, el('i', { class: `dot ${colourOf(member.peer, peers)}` }), shortPeer(member.peer)),
        el('td', { class: 'note' }, member.address ?? '–'),
        el('td', null, el('span', { class: `pill ${role === 'leader' ? 'lead' : role === 'no answer' ? 'bad' : ''}` }, role)),
        el('td', { class: 'lag' }, drawLag(member, app.mesh.at)),
        el('td', null, bytes(member.logBytes)),
        el('td', null, bytes(member.disk?.directoryBytes)),
        el('td', null, drawFreeSpace(member.disk)),
        hasActions && drawActions(app, member))
    }), { stacked: true }))
}
