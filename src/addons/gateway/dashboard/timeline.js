import { el, svg } from './dom.js'
import { colourOf, duration, shortNamespace, shortPeer, timeOfDay } from './format.js'

const [WIDTH, ROW] = [1_000, 26]
const [SHORTEST_MS, LONGEST_MS] = [60_000, 15 * 60_000]
const MAX_ROWS = 8

/** Turns the changes of a group's leader into periods: who led, from when to when. */
function periods (events, now) {
  const changes = events.filter(({ type }) => type === 'leader' || type === 'no-leader')
  return changes.map(({ at, leader, term }, i) => ({ from: at, to: changes[i + 1]?.at ?? now, leader, term }))
}

/** Draws one row for each namespace: a bar in the leader's colour, and a gap while there was none. */
export function drawTimeline ({ namespaces, events, now, peers }) {
  const known = now - Math.min(now, ...events.map(({ at }) => at))
  const span = Math.min(LONGEST_MS, Math.max(SHORTEST_MS, known))
  const start = now - span
  const x = at => WIDTH * Math.max(0, (at - start) / span)
  const rows = namespaces.slice(0, MAX_ROWS)
  return el('div', { class: 'timeline' }, rows.map(({ namespace }) => {
    const bars = periods(events.filter(event => event.namespace === namespace), now).filter(({ to }) => to > start)
    const changes = bars.length - 1
    return el('div', { class: 'lane', 'data-key': namespace },
      el('span', { class: 'name', title: namespace }, shortNamespace(namespace)),
      svg('svg', {
        viewBox: `0 0 ${WIDTH} ${ROW}`, preserveAspectRatio: 'none', role: 'img',
        'aria-label': `${namespace}: ${changes < 1 ? 'no change of the leader' : `${changes} changes of the leader`} in the last ${duration(span)}`
      }, svg('rect', { class: 'ground', x: 0, y: 4, width: WIDTH, height: ROW - 8 }), bars.map(({ from, to, leader, term }) => {
        const [left, right] = [x(from), x(to)]
        const who = leader === undefined ? 'no leader' : `led by ${shortPeer(leader)}`
        return svg('rect', {
          ...(leader === undefined ? { class: 'gap', y: ROW / 2 - 2, height: 4 } : { class: colourOf(leader, peers), y: 4, height: ROW - 8 }),
          x: left,
          width: Math.max(2, right - left - 1.5)
        }, svg('title', null, `${who}, term ${term}: ${timeOfDay(from)}, for ${duration(to - from)}`))
      })))
  }), el('div', { class: 'axis' }, el('span', null, `${duration(span)} ago`), el('span', null, 'now')))
}
