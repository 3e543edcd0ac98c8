/** Shows and edits one key. A draft lives only in the fields of the form, so a save writes what they show. */
import { inPath, request } from './api.js'
import { change, confirmed, drawWarning, el, say } from './dom.js'
import { count, duration, visible } from './format.js'
import { formOf, fromBox, indented, toBox } from './value-text.js'

/**
 * The row that the editor began with, and the `form` of its text. A row with another `box` gets new fields. `latest` is the key's revision
 * in the group, or 0 if it is deleted.
 */
let open
/** Counts the user's choices, so that a late response does not replace a newer one. */
let choices = 0
let boxes = 0

export const openKey = () => open?.key

function show (row, box = ++boxes) { open = { ...row, box, form: row.value === undefined ? undefined : formOf(row.value) } }

export function closeEditor () {
  choices++
  open = undefined
}

/** A box that only shows a value has no draft, although it changes the line ends of its text. */
export const hasDraft = () => [...document.querySelectorAll('.editor :read-write')].some(field => field.value !== field.defaultValue)

export const mayDropDraft = async () => !hasDraft() || await confirmed('Discard your draft?', 'You have not saved it.', 'Discard')

/** In a narrow window, the editor is below the list. And the keyboard would have to pass all keys to reach it. */
function enter (app) {
  app.draw()
  const editor = document.querySelector('.editor')
  editor.scrollIntoView({ block: 'nearest' })
  const field = editor.querySelector('input, textarea') ?? editor
  field.focus()
}

export async function editNewKey (app) {
  if (!await mayDropDraft()) return
  choices++
  show({ value: '' })
  enter(app)
}

const withExpiry = row => ({ ...row, expiresAt: row.ttl === undefined ? undefined : Date.now() + row.ttl })

const read = async ({ ns }, key) => withExpiry(await request(`kv/${inPath(key)}`, { query: { ns, ttls: true } }))

export async function editKey (app, key) {
  if (!await mayDropDraft()) return
  // Otherwise the buttons of the key before would seem to belong to this one, and the response could replace a new draft.
  open = { isLoading: true }
  app.draw()
  const choice = ++choices
  const row = await read(app, key).finally(() => { if (choice === choices && open?.isLoading) open = undefined })
  if (choice !== choices) return
  show(row)
  enter(app)
}

/** Keeps the open key up to date. While changes are on, the user may have a draft, whose revision must stay. */
export async function followKey (app, get, listed) {
  const row = open
  if (row?.key === undefined) return
  const find = rows => rows.find(({ key }) => key === row.key)
  const lookUp = async values => find((await get('kv', { prefix: row.key, limit: 1, values, ttls: values })).rows)
  const now = find(listed) ?? await lookUp(false)
  row.latest = now?.modRevision ?? 0
  if (app.mayChange || row.latest <= row.modRevision) return
  const newer = await lookUp(true)
  if (open === row && !app.mayChange && newer !== undefined) show(withExpiry(newer), row.box)
}

async function put (app, { modRevision }, key, body) {
  const send = async (headers, query) => await app.send(`kv/${inPath(key)}`, { method: 'PUT', query, body, headers })
  if (modRevision === undefined) return await send({ 'If-None-Match': '*' })
  return await send({ 'If-Match': `"${modRevision}"` }, { keepTtl: true })
}

async function save (app, row, fields) {
  const choice = choices
  const key = row.key ?? fields.key.value
  const { revision } = await put(app, row, key, new TextEncoder().encode(fromBox(fields.value.value, row.form)))
  say(`Saved ${visible(key)}`)
  const saved = await read(app, key)
  if (choice !== choices) return
  // The fields stay, with what the user has typed since, unless somebody else has written the key again.
  if (saved.modRevision === revision) open = { ...row, ...saved, latest: revision }
  else show(saved)
  await app.refresh()
}

async function remove (app, { key, modRevision, box }) {
  if (!await confirmed(`Delete ${visible(key)}?`, 'Its value is lost.', 'Delete')) return
  await app.send(`kv/${inPath(key)}`, { method: 'DELETE', headers: { 'If-Match': `"${modRevision}"` } })
  if (open?.box === box) open = undefined
  say(`Deleted ${visible(key)}`)
  await app.refresh()
}

function drawValue ({ key, value, valueBase64, form }, isEditable) {
  if (value === undefined) return el('p', { class: 'binary' }, `${valueBase64.length} characters of base64: the value is not text`)
  return el('label', null, el('span', { class: key === undefined ? '' : 'sr' }, 'Value'),
    el('textarea', { id: 'value', rows: 12, spellcheck: 'false', readonly: !isEditable }, isEditable ? toBox(value, form) : indented(value)))
}

/** Returns why the value in the editor is not that of the group, or may not be. */
function doubtOf ({ latest, modRevision }, isFollowed) {
  if (latest === 0) return 'This key has been deleted'
  if (latest > modRevision) return 'This key has been written since. Choose it again to load its value'
  return isFollowed ? undefined : 'This value may be old'
}

/** Says what ends a key. A later write may have changed its ttl. */
function endText ({ lease, expiresAt, latest, modRevision }) {
  if (lease > 0) return `, ends with lease ${lease}`
  if (expiresAt === undefined || latest === 0 || latest > modRevision) return ''
  return `, expires in ${duration(Math.max(0, expiresAt - Date.now()))}`
}

/** `isFollowed`: whether `followKey` has just succeeded. */
export function drawEditor (app, isFollowed) {
  const row = open
  const isNew = row?.key === undefined
  if (row === undefined || row.isLoading || (isNew && !app.mayChange)) {
    return el('section', { class: 'card editor empty' }, el('p', null, row?.isLoading ? 'Loading…' : 'Choose a key to see its value'))
  }
  const isEditable = app.mayChange && row.form !== undefined
  const hint = app.isDirectory ? undefined : 'Switch on "Changes" to edit'
  const note = !app.mayChange ? hint : isEditable ? row.form.note : 'A browser cannot edit this value exactly'
  const doubt = isNew ? undefined : doubtOf(row, isFollowed)
  return el('section', { class: 'card editor', tabindex: -1, 'data-key': `editor ${row.box} ${app.mayChange}` },
    el('form', { onsubmit: change(async ({ target }) => { await save(app, row, target.elements) }) },
      el('div', null, isNew
        ? el('label', null, 'Key', el('input', { name: 'key', type: 'text', required: true, autocomplete: 'off' }))
        : [
            el('h2', null, visible(row.key)),
            el('p', { class: 'note' }, `revision ${count(row.modRevision)}, version ${count(row.version)}${endText(row)}`)
          ]),
      doubt !== undefined && drawWarning('doubt', 'warn', undefined, doubt),
      drawValue(row, isEditable),
      note !== undefined && el('p', { class: 'note' }, note),
      app.mayChange && el('menu', null,
        isEditable && el('button', { class: 'primary' }, isNew ? 'Create' : 'Save'),
        !isNew && el('button', { type: 'button', class: 'danger', onclick: change(async () => { await remove(app, row) }) }, 'Delete'))))
}
