import { amendAddress, readAddress } from './address.js'
import { followContents } from './contents.js'
import { act, el } from './dom.js'
import { drawEditor, editKey, editNewKey, followKey, openKey } from './editor.js'
import { visible } from './format.js'

const REFRESH_MS = 1_000
const PAGE = 100
/** The gateway's limit for the rows of one request. */
const MAX_LIMIT = 10_000
/** How long a key is marked after a write, in ms. */
const CHANGED_MS = 2_500

/** Keys that are not text cannot be edited here. */
const nameOf = ({ key, keyBase64 }) => key ?? `base64:${keyBase64}`

/** Reads the first `most` keys. Marks those that were written since `before`, which is an earlier result. */
async function readKeys (get, prefix, most, before) {
  let [rows, page] = [[], {}]
  const hasMore = () => (page.next ?? page.nextBase64) !== undefined
  do {
    page = await get('kv', { prefix, limit: Math.min(MAX_LIMIT, most - rows.length), after: page.next, afterBase64: page.nextBase64 })
    rows = rows.concat(page.rows)
  } while (hasMore() && rows.length < most)
  const times = new Map(before?.rows.map(row => [nameOf(row), row.changedAt]))
  for (const row of rows) row.changedAt = row.modRevision > before?.revision ? Date.now() : times.get(nameOf(row))
  return { rows, revision: page.revision, hasMore: hasMore() }
}

function drawKey (app, row) {
  const name = nameOf(row)
  const isOpen = openKey() === name
  return el('li', { 'data-key': name }, el('button', {
    type: 'button', class: `${Date.now() - row.changedAt < CHANGED_MS ? 'fresh' : ''} ${isOpen ? 'selected' : ''}`,
    disabled: row.key === undefined, 'aria-current': isOpen ? 'true' : undefined, onclick: act(async () => { await editKey(app, name) })
  }, el('span', { class: 'key' }, visible(name)), el('span', { class: 'note' }, `r${row.modRevision}`)))
}

export function keys (app) {
  let { prefix = '' } = readAddress()
  let feed, most
  const list = () => {
    feed?.stop()
    most = PAGE
    feed = app.follow('the keys', REFRESH_MS, async (get, before) => {
      const result = await readKeys(get, prefix, most, before)
      await followKey(app, get, result.rows)
      return result
    })
  }
  const filter = ({ target }) => {
    prefix = target.value
    amendAddress({ prefix })
    list()
    app.draw()
  }
  const showMore = () => {
    most += PAGE
    void feed.refresh()
  }
  list()
  const contents = followContents(app)
  const emptyText = () => {
    if (prefix !== '') return 'No key begins with this'
    return contents.hasData() ? 'No plain keys. The other data of this namespace is below' : 'No keys here'
  }
  return () => [
    el('div', { class: 'split' },
      el('section', { class: 'card list' },
        el('form', { class: 'search', onsubmit: event => { event.preventDefault() } },
          el('label', null, el('span', { class: 'sr' }, 'Only keys that begin with'),
            el('input', { type: 'search', placeholder: 'Begins with…', autocomplete: 'off', value: prefix, oninput: filter })),
          app.mayChange && el('button', { type: 'button', onclick: act(async () => { await editNewKey(app) }) }, 'New key')),
        feed.draw(({ rows, hasMore }) => [
          rows.length > 0 && el('ul', { class: 'keys' }, rows.map(row => drawKey(app, row))),
          hasMore && el('button', { type: 'button', class: 'more', onclick: showMore }, 'More')
        ], emptyText())),
      drawEditor(app, feed.isCurrent)),
    contents.draw()
  ]
}
