import { change, confirmed, drawTable, el, say, svg } from './dom.js'
import { bytes, colourOf, count, duration, fullTime, shortPeer } from './format.js'

/** How many committed entries a member still lacks, as a bar: full means none. For a silent member, since when it is so. */
function drawLag ({ behind, unreachableSince: since }, now) {
  if (since !== undefined) {
    return el('span', { class: 'note since' }, `unreachable since ${fullTime(since)} (at least ${duration(now - since)})`)
  }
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
  return [
    el('span', { class: `pill ${disk.state === 'full' ? 'bad' : 'warn'}` }, `${bytes(disk.freeBytes)}, ${disk.state}`),
    el('span', { class: 'note' }, ` reserve ${bytes(disk.reserveBytes)}`)
  ]
}

const roleOf = ({ peer, voter, answers }, leader) => {
  return answers === false ? 'no answer' : peer === leader ? 'leader' : voter ? 'follower' : 'learner'
}

const NO_SPARE = 'Afterwards no voter may fail: writes stop as soon as one does. To avoid that, cancel and add another member first.'
const MAYBE_NO_SPARE = 'Unless a learner takes the vote over, no voter may fail afterwards.'

const isSilent = ({ answers }) => answers === false

/** Returns how many of these voters may fail. It is negative if they have no majority. */
const spareOf = voters => voters.filter(voter => !isSilent(voter)).length - Math.floor(voters.length / 2) - 1

/** Returns the voters that a group chooses from these members: the first ones, and no even number above two. */
const chosenOf = members => members.length > 2 && members.length % 2 === 0 ? members.slice(0, -1) : members

function silenceOf (members) {
  const names = members.filter(isSilent).map(({ peer }) => shortPeer(peer))
  return `${new Intl.ListFormat('en').format(names)} ${names.length === 1 ? 'does' : 'do'} not answer`
}

/**
 * Foresees what happens if a voter loses its vote: the `obstacle` that prevents it, or a `warning`. `isRisky`: no voter may fail then.
 * The leader has the last word, because only it knows whether a learner may take the vote over.
 */
function foresee (others) {
  const voters = others.filter(({ voter }) => voter).toSorted((a, b) => isSilent(a) - isSilent(b))
  const learners = others.filter(other => !other.voter && !isSilent(other))
  const alone = spareOf(chosenOf(voters))
  const best = Math.max(alone, spareOf(chosenOf([...voters, ...learners])))
  const lack = voters.length === 0 ? 'no voter would be left' : `${silenceOf(voters)}, so the other voters would have no majority`
  if (best < 0) return { obstacle: lack }
  if (alone < 0) return { warning: `Unless a learner takes the vote over, this is refused: ${lack}.`, isRisky: best === 0 }
  return best === 0 ? { isRisky: true } : { warning: alone === 0 ? MAYBE_NO_SPARE : undefined }
}

/** Replaces the ids of members in a message of the leader with their names. */
const withNames = (message, members) => members.reduce((text, { peer }) => {
  return text.replaceAll(new RegExp(`(peer )?${peer}(\\.[\\w-]+)?`, 'g'), () => shortPeer(peer))
}, message)

/** Changes of the members, each behind a question. */
function drawActions (app, member) {
  const { peer, voter, answers } = member
  const { group, ns } = app
  const name = shortPeer(peer)
  const others = group.members.filter(other => other !== member)
  const voters = group.members.filter(other => other.voter)
  const path = `members/${peer}`
  // Without this condition, the request would let a node return that somebody has removed meanwhile.
  const put = async body => await app.send(path, { method: 'PUT', body, headers: { 'If-Match': '*' } })
  /** `send(force)` makes the change. See `foresee` for the last three. */
  const action = ({ label, title, text, send, kind = '', obstacle, warning, isRisky = false }) => {
    const ask = async force => {
      const warns = force || isRisky
      if (!await confirmed(title, [text, warning, warns && NO_SPARE].filter(Boolean).join(' '), warns ? `${label} anyway` : label)) return
      try {
        await send(force)
      } catch (error) {
        if (!force && error.message.includes('no voter could fail')) return await ask(true)
        throw new Error(withNames(error.message, group.members), { cause: error })
      }
      say(`Done: ${label.toLowerCase()} ${name}`)
      await app.refresh()
    }
    const onclick = change(async () => {
      const reason = spareOf(voters) < 0 ? `${silenceOf(voters)}, so the group has no majority` : obstacle
      if (reason !== undefined) throw new Error(`"${label}" is not possible for ${name} now: ${reason}`)
      // A group that has no voter to spare already needs no force, which would not wait for a learner to take over.
      await ask(isRisky && group.faultTolerance > 0)
    })
    return el('button', { type: 'button', class: `small ${kind}`, 'data-key': label, onclick }, label)
  }
  const outlook = voter ? foresee(others) : {}
  return el('td', { class: 'actions' },
    voter && answers !== false && peer !== group.leader && action({
      label: 'Make leader', title: `Make ${name} the leader?`, text: `It takes over ${ns} from ${shortPeer(group.leader)}.`,
      send: async () => { await app.send('leader', { method: 'POST', body: { peer } }) }
    }),
    voter && others.length > 0 && action({
      label: 'Take vote', title: `Take the vote of ${name}?`, text: 'It keeps its data and becomes a learner.', ...outlook,
      send: async force => { await put({ voter: false, force }) }
    }),
    !voter && action({
      label: 'Give vote', title: `Give ${name} a vote?`, obstacle: isSilent(member) ? silenceOf([member]) : undefined,
      text: 'It then counts for the majority, until you take its vote. An even number of voters survives no more failures than one voter less.',
      send: async () => {
        const result = await put({ voter: true })
        if (result?.voter === false) throw new Error(`${name} is a member, but has no vote: ${result.reason}`)
      }
    }),
    others.length > 0 && action({
      label: 'Remove', title: `Remove ${name} from ${ns}?`, text: 'It can return only after somebody adds it again.', kind: 'danger', ...outlook,
      send: async force => { await app.send(path, { method: 'DELETE', query: { force } }) }
    }))
}

export function drawMembers (app) {
  const { group, peers } = app
  const hasActions = app.mayChange && app.mesh.admin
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
