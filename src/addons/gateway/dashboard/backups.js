import { el } from './dom.js'
import { bytes, duration, shortPeer, fullTime } from './format.js'

const STATES = {
  current: ['good', 'up to date'],
  pending: ['', 'changes wait for the next backup'],
  failing: ['warn', 'failing'],
  overdue: ['bad', 'overdue'],
  unknown: ['', 'not known on this node']
}

export function drawBackups ({ state, last, lastFailure, rivalry }) {
  const [level, text] = STATES[state]
  return el('section', { class: 'card' },
    el('h2', null, 'Backups', el('span', { class: `pill ${level}` }, text)),
    last === undefined
      ? el('p', { class: 'empty' }, 'This node knows no backup')
      : el('p', null, `The last one is ${duration(last.ageMs)} old: ${bytes(last.bytes)}, made by ${shortPeer(last.peer)}. `, el('code', null, last.path)),
    rivalry !== undefined && el('p', null, rivalry),
    lastFailure !== undefined &&
      el('p', { class: 'note' }, `Last failure, at ${fullTime(lastFailure.at)} on ${shortPeer(lastFailure.peer)}: ${lastFailure.message}`))
}
