import { drawTable, el, svg } from './dom.js'
import { bytes, count } from './format.js'

function drawUsage (label, used, limit, format) {
  const percent = limit === undefined ? undefined : used >= limit ? 100 : Math.floor(100 * used / limit)
  return el('tr', null,
    el('td', null, label),
    el('td', null, format(used)),
    el('td', null, limit === undefined ? 'none' : format(limit)),
    el('td', { class: 'lag' }, percent !== undefined && [
      svg('svg', { viewBox: '0 0 100 8', preserveAspectRatio: 'none', class: `bar ${percent >= 90 ? 'late' : ''}`, 'aria-hidden': 'true' },
        svg('rect', { width: 100, height: 8, class: 'ground' }), svg('rect', { width: percent, height: 8 })),
      el('span', { class: 'note' }, `${percent} %`)
    ]))
}

/** The usage of a namespace that has a quota. */
export function drawQuota ({ namespace, quota: { limits, usage, counting } }) {
  return el('section', { class: 'card' },
    el('h2', null, 'Quota', el('span', { class: 'note' }, counting ? `${namespace}, still counting` : namespace)),
    drawTable(['Of', 'Used', 'Limit', 'Share'], [drawUsage('Size', usage.bytes, limits.bytes, bytes), drawUsage('Keys', usage.keys, limits.keys, count)]))
}
