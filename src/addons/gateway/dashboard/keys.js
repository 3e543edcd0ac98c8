import { request } from './api.js'
import { drawContents, hasContents, hasNoContents, loadContents } from './contents.js'
import { act, el } from './dom.js'
import { closeEditor, drawEditor, editKey, editNewKey, noteWrite, openKey } from './editor.js'

const PAGE = 100
const LOADING = 'Loading…'
/** `listing` says why the rows are not known. It is undefined once they have arrived. */
const state = {
  ns: undefined, isShown: false, prefix: '', rows: [], listing: LOADING, next: undefined, changed: new Map(), source: undefined
}

/** Keys that are not text cannot be edited here. */
const nameOf = ({ key, keyBase64 }) => key ?? `base64:${keyBase64}`
const CHANGED_MS = 2_500

async function load (app, { more = false } = {}) {
  const { ns, prefix } = state
  if (!more) state.source?.close()
  // The user may type on in the meantime.
  const isCurrent = () => ns === state.ns && prefix === state.prefix
  const page = await request('kv', { query: { ns, prefix, limit: PAGE, consistency: 'stale', ...(more ? state.next : {}) } }).catch(error => {
    if (isCurrent()) state.listing = `Cannot list the keys. ${error.message}`
    app.draw()
    throw error
  })
  if (!isCurrent()) return
  state.listing = undefined
  if (!more && state.isShown) follow(app, page.revision + 1)
  state.rows = more ? [...state.rows, ...page.rows] : page.rows
  state.next = page.next !== undefined ? { after: page.next } : page.nextBase64 !== undefined ? { afterBase64: page.nextBase64 } : undefined
  app.draw()
}

/** Keeps the list up to date, from the first revision that it lacks. The stream resumes by itself after a lost connection. */
function follow (app, revision) {
  state.source?.close()
  const source = new EventSource(`v1/watch?${new URLSearchParams({ ns: state.ns, prefix: state.prefix, revision })}`)
  state.source = source
  source.addEventListener('change', ({ data }) => {
    for (const change of JSON.parse(data).changes) {
      const name = nameOf(change)
      const at = state.rows.findIndex(row => nameOf(row) === name)
      if (change.type === 'set') noteWrite(app, change)
      if (change.type === 'delete') state.rows = state.rows.filter((_, i) => i !== at)
      else if (at !== -1) state.rows[at] = change
      else if (state.next === undefined || name < nameOf(state.rows.at(-1) ?? {})) {
        state.rows = [...state.rows, change].sort((a, b) => nameOf(a) < nameOf(b) ? -1 : 1)
      }
      state.changed.set(name, Date.now())
    }
    app.draw()
  })
  source.addEventListener('compacted', act(async () => { await load(app) }))
}

function emptyText () {
  if (state.listing !== undefined) return state.listing
  if (state.prefix !== '') return 'No key begins with this'
  if (hasNoContents()) return 'No keys here'
  return hasContents() ? 'No plain keys. The other data of this namespace is below' : 'No plain keys'
}

export const keys = {
  enter (app) {
    Object.assign(state, { ns: app.group.namespace, isShown: true, rows: [], listing: LOADING, next: undefined })
    void act(async () => { await load(app) })()
    void loadContents(app)
  },
  leave () {
    state.source?.close()
    closeEditor()
    Object.assign(state, { source: undefined, isShown: false })
  },
  draw (app) {
    const now = Date.now()
    return [el('div', { class: 'split' },
      el('section', { class: 'card list' },
        el('form', { class: 'search', onsubmit: event => { event.preventDefault() } },
          el('label', null, el('span', { class: 'sr' }, 'Only keys that begin with'), el('input', {
            type: 'search', placeholder: 'Begins with…', autocomplete: 'off',
            oninput: act(async ({ target }) => {
              state.prefix = target.value
              await load(app)
            })
          })),
          app.mayChange && el('button', { type: 'button', onclick: () => { editNewKey(app, state.ns) } }, 'New key')),
        state.rows.length === 0 && el('p', { class: 'empty' }, emptyText()),
        el('ul', { class: 'keys' }, state.rows.map(row => {
          const name = nameOf(row)
          const isFresh = now - (state.changed.get(name) ?? 0) < CHANGED_MS
          return el('li', { 'data-key': name }, el('button', {
            type: 'button', class: `${isFresh ? 'fresh' : ''} ${openKey() === name ? 'selected' : ''}`, disabled: row.key === undefined,
            'aria-current': openKey() === name ? 'true' : undefined, onclick: act(async () => { await editKey(app, state.ns, name) })
          }, el('span', { class: 'key' }, name), el('span', { class: 'note' }, `r${row.modRevision}`)))
        })),
        state.next !== undefined && el('button', { type: 'button', class: 'more', onclick: act(async () => { await load(app, { more: true }) }) }, 'More')),
      drawEditor(app)), drawContents(app)]
  }
}
