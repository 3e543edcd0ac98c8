/** The items of a queue: their lists, the search for one, and the links to them. */
import { addressOf, readAddress } from './address.js'
import { inPath, NotFound } from './api.js'
import { act, el } from './dom.js'
import { count, duration, fullTime, plural, shortPeer, visible } from './format.js'
import { sinceText } from './overview.js'

const PAGE_ITEMS = 20
/** Number of characters of a value that are shown before the user unfolds it. */
const SHORT_VALUE = 200

export const STATES = {
  ready: { label: 'waiting', one: 'waiting item', none: 'Nothing is waiting' },
  delayed: { label: 'delayed', one: 'delayed item', none: 'Nothing is delayed' },
  taken: { label: 'in work', none: 'Nothing is in work' },
  dead: { label: 'dead letters', one: 'dead letter', none: 'No dead letters' },
  done: { label: 'done', one: 'finished item', none: 'No finished items' }
}

/** Returns the search for the item that the address names, if it names one. */
export function linkedItem () {
  const { queue, item } = readAddress()
  return queue && isSequence(item) ? { name: queue, wanted: [{ sequence: Number(item) }], text: `#${item}` } : undefined
}

const isSequence = text => /^\d+$/.test(text) && Number.isSafeInteger(Number(text))

/** Digits can be an id as well as a sequence, so the search shows both items. */
function queriesFor (text) {
  const digits = text.replace(/^#/, '')
  return [...isSequence(digits) ? [{ sequence: Number(digits) }] : [], { id: text }, { pendingId: text }]
}

export async function readList (get, { name, state, starts, wanted }) {
  const path = `queues/${inPath(name)}`
  if (wanted === undefined) {
    const start = state === 'done' ? { newest: true, before: starts.at(-1) } : { after: starts.at(-1) }
    return await get(path, { state, ...start, limit: PAGE_ITEMS })
  }
  const [page, lookups] = await Promise.all([
    get(path, { limit: 1 }),
    Promise.allSettled(wanted.map(query => get(`${path}/item`, query)))
  ])
  const found = new Map(lookups.filter(({ value }) => value !== undefined).map(({ value }) => [value.sequence, value]))
  const failed = lookups.find(({ reason }) => reason !== undefined && !(reason instanceof NotFound))
  if (found.size === 0 && failed !== undefined) throw failed.reason
  return { ...page, items: [...found.values()] }
}

/** `view` has the `app`, `show`, which opens another list, and `changeButton` for this queue. */
export function drawList (view, open) {
  const find = act(({ target }) => {
    const text = target.elements.wanted.value.trim()
    view.show({ name: open.name, wanted: queriesFor(text), text })
  })
  const none = open.wanted === undefined
    ? STATES[open.state].none
    : `No item ${open.text}. It was deleted, is done and not kept, or the queue has forgotten its id`
  return el('div', { class: 'list', 'data-key': 'list' },
    el('form', { role: 'search', onsubmit: find },
      el('input', {
        name: 'wanted', type: 'search', value: open.text, required: true, pattern: '.*\\S.*', placeholder: 'Id or sequence',
        'aria-label': 'Id or sequence'
      }),
      el('button', { type: 'submit', class: 'small' }, 'Find')),
    open.feed.draw(page => open.wanted === undefined ? drawPage(view, open, page) : [drawItems(view, open, page.items)], none))
}

const drawItems = (view, open, items) => items.length > 0 && el('ul', { class: 'items' }, items.map(item => drawItem(view, open, item)))

function drawPage (view, open, page) {
  const { app, show, changeButton } = view
  const { name, starts } = open
  const { items, more } = page
  const { one } = STATES[open.state]
  const turn = (label, to) => el('button', { type: 'button', class: 'small', onclick: () => { show({ ...open, starts: to }) } }, label)
  return [
    app.mayChange && items.length > 0 && open.state !== 'taken' && el('menu', null,
      open.state === 'dead' && changeButton({
        label: 'Retry all', kind: 'primary', path: '/redrive', body: {}, done: ({ redriven }) => `Returned ${plural(redriven, 'item')}`,
        ask: [`Return all dead letters to ${visible(name)}?`, 'They keep their places in the queue, and their attempts count anew.', 'Return']
      }),
      open.state === 'delayed' && changeButton({
        label: 'Promote all', path: '/promote-all', body: {}, done: ({ promoted }) => `Promoted ${plural(promoted, 'item')}`,
        ask: [`End all delays in ${visible(name)}?`, 'Items that wait for a date or a retry become ready too. Items with a key keep their order.', 'Promote']
      }),
      changeButton({
        label: 'Delete all', kind: 'danger', path: '/purge', body: { states: [open.state] },
        ask: [`Delete all ${one}s of ${visible(name)}?`, `These are ${count(page[open.state])} now, and all that arrive until you answer. Their values are lost.`, 'Delete'],
        done: ({ deleted }) => `Deleted ${plural(deleted, one)}`
      })),
    drawItems(view, open, items),
    (starts.length > 0 || more) && el('menu', null,
      starts.length > 0 && turn('Previous', starts.slice(0, -1)),
      more && turn('Next', [...starts, items.at(-1).place ?? items.at(-1).sequence]))
  ]
}

function drawItem ({ app, changeButton }, { name, wanted }, item) {
  const isFound = wanted !== undefined
  const { stack, message } = item.errors.at(-1) ?? {}
  const { sequence, id, attempts, priority, key, pendingId, behind, dueIn, holder, age, errors, progress, dropped, finishedAt } = item
  const result = item.resultBase64 === undefined ? item.result : `base64:${item.resultBase64}`
  const value = item.value ?? `base64:${item.valueBase64}`
  const earlier = errors.slice(0, -1).reverse()
  return el('li', { 'data-key': sequence },
    el('div', { class: 'facts' },
      el('a', { href: addressOf({ page: 'queues', ns: app.ns, queue: name, item: sequence }) }, el('strong', null, `#${sequence}`)),
      isFound && item.state !== 'done' && el('span', { class: 'pill' }, STATES[item.state].one ?? STATES[item.state].label),
      id !== undefined && el('span', { class: 'note' }, visible(id)),
      pendingId !== undefined && el('span', { class: 'note' }, `pending id ${visible(pendingId)}`),
      key !== undefined && el('span', { class: 'note' }, `key ${visible(key)}`),
      behind !== undefined && el('span', { class: 'pill warn' }, `behind #${behind}`),
      priority > 0 && el('span', { class: 'pill' }, `priority ${priority}`),
      attempts > 0 && el('span', { class: 'pill' }, plural(attempts, 'attempt')),
      dueIn !== undefined && el('span', { class: 'pill warn' }, `due in ${duration(dueIn)}`),
      age !== undefined && el('span', { class: 'pill' }, `in work for ${duration(age)}`),
      progress !== undefined && el('span', { class: 'note' }, `progress ${JSON.stringify(progress)}`),
      finishedAt !== undefined && el('span', { class: 'pill', title: finishedAt }, `done ${sinceText(Date.parse(finishedAt), app.mesh.at)}`),
      dropped !== undefined && el('span', { class: 'pill warn' }, `result dropped: ${dropped}`),
      holder !== undefined && el('span', { class: 'note', title: holder }, `${item.state === 'done' ? 'by' : 'held by'} ${workerText(holder)}`),
      app.mayChange && item.state !== 'taken' && drawItemMenu(changeButton, item)),
    drawTimes(item),
    drawValue(value),
    result !== undefined && drawValue(`result: ${result}`),
    errors.length > 0 && drawFailure(app, errors.at(-1)),
    // The message is already shown.
    stack && el('details', null, el('summary', { class: 'note' }, 'Stack'), el('code', null, stack.replace(`: ${message}\n`, '\n'))),
    earlier.length > 0 && el('details', null,
      el('summary', { class: 'note' }, plural(earlier.length, 'earlier error')), earlier.map(failure => drawFailure(app, failure))))
}

/** Shows when an item was pushed and started, and how long its last attempt has waited and run. */
function drawTimes ({ state, pushedAt, readyAt, startedAt, finishedAt, diedAt }) {
  const endedAt = finishedAt ?? diedAt
  const at = (label, time) => time && `${label} ${fullTime(time)}`
  const span = (label, from, to) => {
    const ms = Math.max(0, Date.parse(to) - Date.parse(from))
    return from && to && `${label} ${ms < 1_000 ? `${ms} ms` : duration(ms)}`
  }
  const parts = [
    at('pushed', pushedAt), state !== 'ready' && span('waited', readyAt, startedAt), at('started', startedAt), span('ran', startedAt, endedAt)
  ].filter(Boolean)
  return parts.length > 0 && el('p', { class: 'note' }, parts.join(' · '))
}

function drawValue (value) {
  if (value.length <= SHORT_VALUE) return el('code', null, value)
  return el('details', null, el('summary', null, el('code', { class: 'short' }, `${value.slice(0, SHORT_VALUE)}…`)), el('code', null, value))
}

function drawItemMenu (changeButton, { sequence, state: which, dueIn }) {
  return el('menu', null,
    dueIn !== undefined && changeButton({ label: 'Promote', path: '/promote', body: { item: sequence, listed: true }, done: () => `Promoted item ${sequence}` }),
    which === 'dead' && changeButton({ label: 'Retry', path: `/dead/${sequence}/retry`, done: () => `Returned item ${sequence}` }),
    changeButton({
      label: 'Delete', kind: 'danger', done: () => `Deleted item ${sequence}`,
      ask: [`Delete item ${sequence}?`, which === 'done' ? 'Its value and its result are lost.' : 'Its value is lost.', 'Delete'],
      ...(which === 'dead' || which === 'done'
        ? { method: 'DELETE', path: `/${which}/${sequence}`, listed: which === 'done' || undefined }
        : { path: '/remove', body: { item: sequence, listed: true } })
    }))
}

function drawFailure (app, { attempt, message, time, worker }) {
  const facts = [`attempt ${attempt}`, time && sinceText(Date.parse(time), app.mesh.at), worker && workerText(worker)]
  return el('p', { class: 'failure' }, el('code', null, message), el('span', { class: 'note', title: time }, facts.filter(Boolean).join(' · ')))
}

/** A worker without a name of its own is named by its peer id. */
const workerText = worker => /^12D3Koo\w{45}$/.test(worker) ? shortPeer(worker) : visible(worker)
