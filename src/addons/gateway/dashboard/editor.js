/** Shows and edits one key. A draft lives only in the fields of the form, so a save writes what they show. */
import { inPath, request } from './api.js'
import { change, confirmed, el, say } from './dom.js'
import { count } from './format.js'
import { formOf, fromBox, indented, toBox } from './value-text.js'

/** The row that the editor began with, its namespace, and the `form` of its text. A row with another `box` gets new fields. */
let open
/** Counts the user's choices, so that a late response does not replace a newer one. */
let choices = 0
let boxes = 0

export const openKey = () => open?.key

function show (ns, row, box = ++boxes) { open = { ...row, ns, box, form: row.value === undefined ? undefined : formOf(row.value) } }

export function closeEditor () {
  choices++
  open = undefined
}

export function editNewKey (app, ns) {
  choices++
  show(ns, { value: '' })
  app.draw()
}

const read = async (ns, key) => await request(`kv/${inPath(key)}`, { query: { ns } })

export async function editKey (app, ns, key) {
  const choice = ++choices
  const row = await read(ns, key)
  if (choice !== choices) return
  show(ns, row)
  app.draw()
  // On a phone, the editor is below the list.
  document.querySelector('.editor').scrollIntoView({ block: 'nearest' })
  if (app.mayChange) document.getElementById('value')?.focus()
}

/** Takes a row that somebody has written. While changes are on, the user may have a draft, whose revision must stay. */
export function noteWrite (app, row) {
  if (!app.mayChange && row.key === open?.key && row.modRevision > open?.modRevision) show(open.ns, row, open.box)
}

async function put ({ ns, modRevision }, key, body) {
  const send = async (headers, query) => await request(`kv/${inPath(key)}`, { method: 'PUT', query: { ns, ...query }, body, headers })
  if (modRevision === undefined) return await send({ 'If-None-Match': '*' })
  const seen = { 'If-Match': `"${modRevision}"` }
  return await send(seen, { keepTtl: true }).catch(async error => {
    if (error.kind !== 'MembershipError') throw error
    // A group with older members cannot keep an expiry, but a permanent key has none.
    const { rows: [row] } = await request('kv', { query: { ns, prefix: key, limit: 1, ttls: true } })
    if (row?.ttl !== undefined || row?.lease > 0) throw error
    return await send(seen)
  })
}

async function save (app, row, fields) {
  const choice = choices
  const key = row.key ?? fields.key.value
  const { revision } = await put(row, key, new TextEncoder().encode(fromBox(fields.value.value, row.form)))
  say(`Saved ${key}`)
  const saved = await read(row.ns, key)
  if (choice !== choices) return
  // The fields stay, with what the user has typed since, unless somebody else has written the key again.
  if (saved.modRevision === revision) open = { ...row, ...saved }
  else show(row.ns, saved)
  app.draw()
}

async function remove (app, { ns, key, modRevision, box }) {
  if (!await confirmed(`Delete ${key}?`, `The key is deleted from ${ns}.`, 'Delete')) return
  await request(`kv/${inPath(key)}`, { method: 'DELETE', query: { ns }, headers: { 'If-Match': `"${modRevision}"` } })
  if (open?.box === box) open = undefined
  say(`Deleted ${key}`)
  app.draw()
}

function drawValue ({ key, value, valueBase64, form }, isEditable) {
  if (value === undefined) return el('p', { class: 'binary' }, `${valueBase64.length} characters of base64: the value is not text`)
  return el('label', null, el('span', { class: key === undefined ? '' : 'sr' }, 'Value'),
    el('textarea', { id: 'value', rows: 12, spellcheck: 'false', readonly: !isEditable }, isEditable ? toBox(value, form) : indented(value)))
}

export function drawEditor (app) {
  const row = open
  const isNew = row?.key === undefined
  if (row === undefined || (isNew && !app.mayChange)) {
    return el('section', { class: 'card editor empty' }, el('p', null, 'Choose a key to see its value'))
  }
  const isEditable = app.mayChange && row.form !== undefined
  const note = !app.mayChange ? 'Switch on "Changes" to edit' : isEditable ? row.form.note : 'A browser cannot edit this value exactly'
  return el('section', { class: 'card editor', 'data-key': `editor ${row.box} ${app.mayChange}` },
    el('form', { onsubmit: change(async ({ target }) => { await save(app, row, target.elements) }) },
      el('div', null, isNew
        ? el('label', null, 'Key', el('input', { name: 'key', type: 'text', required: true, autocomplete: 'off' }))
        : [
            el('h2', null, row.key),
            el('p', { class: 'note' }, `revision ${count(row.modRevision)}, version ${count(row.version)}${row.lease > 0 ? `, lease ${row.lease}` : ''}`)
          ]),
      drawValue(row, isEditable),
      note !== undefined && el('p', { class: 'note' }, note),
      app.mayChange && el('menu', null,
        isEditable && el('button', { class: 'primary' }, isNew ? 'Create' : 'Save'),
        !isNew && el('button', { type: 'button', class: 'danger', onclick: change(async () => { await remove(app, row) }) }, 'Delete'))))
}
