import { inPath, request } from './api.js'
import { act, confirmed, el, say } from './dom.js'
import { count, duration, plural, shortPeer } from './format.js'
import { sinceText } from './overview.js'
import { refreshing } from './refresh.js'

/**
 * `open` is the list that the user looks at: the name of a queue, a state, and `starts`, the sequences after which its further pages begin.
 * `page` is the last response for that list.
 */
const state = { ns: undefined, queues: [], open: undefined, page: undefined }
const REFRESH_MS = 2_000
const PAGE_ITEMS = 20
/** Number of characters of a value that are shown before the user unfolds it. */
const SHORT_VALUE = 200

const STATES = {
  ready: { label: 'waiting', one: 'waiting item', none: 'Nothing is waiting' },
  delayed: { label: 'delayed', one: 'delayed item', none: 'Nothing is delayed' },
  taken: { label: 'in work', none: 'Nothing is in work' },
  dead: { label: 'dead letters', one: 'dead letter', none: 'No dead letters' },
  done: { label: 'done', one: 'finished item', none: 'No finished items' }
}

async function load (app) {
  const { ns, open } = state
  const [{ queues }, page] = await Promise.all([
    request('queues', { query: { ns } }),
    open && request(`queues/${inPath(open.name)}`, { query: { ns, state: open.state, after: open.starts.at(-1), limit: PAGE_ITEMS } })
  ])
  // The user may have moved on in the meantime.
  if (ns !== state.ns) return
  Object.assign(state, { queues, ...(open === state.open ? { page } : {}) })
  app.draw()
}

const refresh = refreshing(REFRESH_MS, load)

const show = (app, open) => act(async () => {
  Object.assign(state, { open, page: undefined })
  await load(app)
})

/** Returns a button that changes a queue. `ask`: the texts of a question before that. `done` returns the message for the response. */
function changeButton (app, name, { label, kind = '', method = 'POST', path, body, ask, done }) {
  const query = { ns: state.ns }
  return el('button', {
    type: 'button', class: `small ${kind}`,
    onclick: act(async () => {
      if (ask !== undefined && !await confirmed(...ask)) return
      say(done(await request(`queues/${inPath(name)}${path}`, { method, query, body })))
      await load(app)
    })
  }, label)
}

function drawQueue (app, queue) {
  const { name, paused } = queue
  const open = state.open?.name === name ? state.open : undefined
  const part = ([which, { label, one }]) => {
    const isShown = open?.state === which
    return el('button', {
      type: 'button', class: `part ${which === 'dead' && queue.dead > 0 ? 'bad' : ''} ${isShown ? 'selected' : ''}`,
      'aria-expanded': String(isShown), onclick: show(app, isShown ? undefined : { name, state: which, starts: [] })
    }, el('strong', null, count(queue[which])), el('span', null, which === 'dead' && queue.dead === 1 ? one : label))
  }
  return el('section', { class: 'card queue', 'data-key': name },
    el('div', { class: 'summary' },
      el('div', { class: 'title' },
        el('h2', null, name, paused && el('span', { class: 'pill warn' }, 'paused')),
        open && state.page && el('p', { class: 'note' }, limitsText(state.page.limits)),
        app.mayChange && drawQueueMenu(app, queue)),
      el('div', { class: 'parts' }, Object.entries(STATES).filter(([which]) => queue[which] !== undefined).map(part))),
    open && state.page && drawKeep(app, name, state.page.keep),
    open && state.page && drawList(app, open, state.page))
}

/** Returns a duration in the largest unit that is exact, as the gateway reads it. */
function exactDuration (ms) {
  const [unit, size] = [['d', 86_400_000], ['h', 3_600_000], ['m', 60_000], ['s', 1_000], ['ms', 1]].find(([, size]) => ms % size === 0)
  return `${ms / size}${unit}`
}

/** Shows the setting `keep`, and a form that replaces it. */
function drawKeep (app, name, keep) {
  const age = keep?.age === undefined ? undefined : exactDuration(keep.age)
  const limits = [keep?.count && `at most ${count(keep.count)}`, age && `for ${age}`].filter(Boolean)
  const text = keep === undefined ? 'Keeps no finished items' : `Keeps finished items, ${limits.join(', ')}`
  if (!app.mayChange) return el('p', { class: 'note keep' }, text)
  const save = act(async ({ target: { elements } }) => {
    const body = { count: elements.count.value === '' ? undefined : Number(elements.count.value), age: elements.age.value.trim() || undefined }
    const isNone = (body.count ?? body.age) === undefined
    const lost = isNone ? 'All its finished items' : 'Finished items beyond these limits'
    if (keep !== undefined && !await confirmed(`Change what ${name} keeps?`, `${lost} are deleted with their results.`, 'Change')) return
    await request(`queues/${inPath(name)}/keep`, { query: { ns: state.ns }, ...isNone ? { method: 'DELETE' } : { method: 'POST', body } })
    say(`${name} keeps ${isNone ? 'no ' : ''}finished items`)
    await load(app)
  })
  return el('details', { class: 'keep' }, el('summary', { class: 'note' }, text),
    el('form', { onsubmit: save },
      el('label', null, 'At most', el('input', { name: 'count', type: 'number', min: 1, max: 1_000_000, value: keep?.count })),
      el('label', null, 'For', el('input', {
        name: 'age', type: 'text', value: age, placeholder: '7d', pattern: '.*[a-z] *', title: 'A duration with its unit, such as 7d'
      })),
      el('button', { type: 'submit', class: 'small primary' }, 'Save'),
      el('span', { class: 'note' }, 'Leave both empty to keep none')))
}

function limitsText ({ concurrency, rate, period }) {
  const span = period % 1_000 === 0 && period < 60_000 || period % 60_000 === 0 ? duration(period) : `${count(period)} ms`
  const parts = [concurrency > 0 && `${count(concurrency)} at a time`, rate > 0 && `${count(rate)} in ${span}`].filter(Boolean)
  return parts.length === 0 ? 'No limits' : `At most ${parts.join(' and ')}`
}

function drawQueueMenu (app, { name, paused }) {
  return el('menu', null,
    changeButton(app, name, paused
      ? { label: 'Resume', path: '/resume', done: () => `${name} continues` }
      : { label: 'Pause', path: '/pause', done: () => `${name} is paused` }),
    changeButton(app, name, {
      label: 'Delete queue', kind: 'danger', method: 'DELETE', path: '', done: () => `${name} is deleted`,
      ask: [`Delete the queue ${name}?`, 'All its items, ids, settings and limits are lost.', 'Delete']
    }))
}

function drawList (app, open, page) {
  const { name, starts } = open
  const { items, more } = page
  const { one, none } = STATES[open.state]
  const turn = (label, to) => el('button', { type: 'button', class: 'small', onclick: show(app, { ...open, starts: to }) }, label)
  return el('div', { class: 'list' },
    app.mayChange && items.length > 0 && open.state !== 'taken' && el('menu', null,
      open.state === 'dead' && changeButton(app, name, {
        label: 'Retry all', kind: 'primary', path: '/redrive', body: {}, done: ({ redriven }) => `Returned ${plural(redriven, 'item')}`,
        ask: [`Return all dead letters to ${name}?`, 'They keep their places in the queue, and their attempts count anew.', 'Return']
      }),
      changeButton(app, name, {
        label: 'Delete all', kind: 'danger', path: '/purge', body: { states: [open.state] },
        ask: [`Delete all ${one}s of ${name}?`, 'Their values are lost.', 'Delete'], done: ({ deleted }) => `Deleted ${plural(deleted, one)}`
      })),
    items.length === 0
      ? el('p', { class: 'empty' }, starts.length === 0 ? none : 'No further items')
      : el('ul', { class: 'items' }, items.map(item => drawItem(app, name, item))),
    (starts.length > 0 || more) && el('menu', null,
      starts.length > 0 && turn('Previous', starts.slice(0, -1)),
      more && turn('Next', [...starts, items.at(-1).sequence])))
}

function drawItem (app, name, item) {
  const { sequence, id, attempts, priority, key, pendingId, behind, dueIn, holder, age, errors, progress, dropped, finishedAt } = item
  const result = item.resultBase64 === undefined ? item.result : `base64:${item.resultBase64}`
  const value = item.value ?? `base64:${item.valueBase64}`
  const earlier = errors.slice(0, -1).reverse()
  return el('li', { 'data-key': sequence },
    el('div', { class: 'facts' },
      el('strong', null, `#${sequence}`),
      id !== undefined && el('span', { class: 'note' }, id),
      pendingId !== undefined && el('span', { class: 'note' }, `pending id ${pendingId}`),
      key !== undefined && el('span', { class: 'note' }, `key ${key}`),
      behind !== undefined && el('span', { class: 'pill warn' }, `behind #${behind}`),
      priority > 0 && el('span', { class: 'pill' }, `priority ${priority}`),
      attempts > 0 && el('span', { class: 'pill' }, plural(attempts, 'attempt')),
      dueIn !== undefined && el('span', { class: 'pill warn' }, `due in ${duration(dueIn)}`),
      age !== undefined && el('span', { class: 'pill' }, `in work for ${duration(age)}`),
      progress !== undefined && el('span', { class: 'note' }, `progress ${JSON.stringify(progress)}`),
      finishedAt !== undefined && el('span', { class: 'pill', title: finishedAt }, `done ${sinceText(Date.parse(finishedAt), app.mesh.at)}`),
      dropped !== undefined && el('span', { class: 'pill warn' }, `result dropped: ${dropped}`),
      holder !== undefined && el('span', { class: 'note', title: holder }, `${item.state === 'done' ? 'by' : 'held by'} ${workerText(holder)}`),
      app.mayChange && item.state !== 'taken' && drawItemMenu(app, name, item)),
    drawValue(value),
    result !== undefined && drawValue(`result: ${result}`),
    errors.length > 0 && drawFailure(app, errors.at(-1)),
    earlier.length > 0 && el('details', null,
      el('summary', { class: 'note' }, plural(earlier.length, 'earlier error')), earlier.map(failure => drawFailure(app, failure))))
}

function drawValue (value) {
  if (value.length <= SHORT_VALUE) return el('code', null, value)
  return el('details', null, el('summary', null, el('code', { class: 'short' }, `${value.slice(0, SHORT_VALUE)}…`)), el('code', null, value))
}

function drawItemMenu (app, name, { sequence, state: which }) {
  return el('menu', null,
    which === 'dead' && changeButton(app, name, { label: 'Retry', path: `/dead/${sequence}/retry`, done: () => `Returned item ${sequence}` }),
    changeButton(app, name, {
      label: 'Delete', kind: 'danger', done: () => `Deleted item ${sequence}`,
      ask: [`Delete item ${sequence}?`, which === 'done' ? 'Its value and its result are lost.' : 'Its value is lost.', 'Delete'],
      ...(which === 'dead' || which === 'done' ? { method: 'DELETE', path: `/${which}/${sequence}` } : { path: '/remove', body: { item: sequence } })
    }))
}

function drawFailure (app, { attempt, message, time, worker }) {
  const facts = [`attempt ${attempt}`, time && sinceText(Date.parse(time), app.mesh.at), worker && workerText(worker)]
  return el('p', { class: 'failure' }, el('code', null, message), el('span', { class: 'note', title: time }, facts.filter(Boolean).join(' · ')))
}

/** A worker without a name of its own is named by its peer id. */
const workerText = worker => /^12D3Koo\w{45}$/.test(worker) ? shortPeer(worker) : worker

export const queues = {
  enter (app) {
    Object.assign(state, { ns: app.group.namespace, queues: [], open: undefined, page: undefined })
    refresh.start(app)
  },
  leave () { refresh.stop() },
  draw: app => state.queues.length === 0
    ? el('section', { class: 'card empty' }, el('p', null, 'There are no queues in this namespace'))
    : state.queues.map(queue => drawQueue(app, queue))
}
