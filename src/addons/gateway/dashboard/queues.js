import { inPath, request } from './api.js'
import { act, change, confirmed, el, say } from './dom.js'
import { count, duration } from './format.js'
import { drawList, forgetLink, linkedItem, loadList, showLinked, STATES } from './queue-items.js'
import { refreshing } from './refresh.js'

/**
 * `open` is the list that the user looks at: the name of a queue, a state, and `starts`, where its further pages begin. A search has
 * `wanted` instead of a state: the queries for single items. `page` is the last response for that list.
 */
const state = { ns: undefined, queues: [], open: undefined, page: undefined }
const REFRESH_MS = 2_000
/** A queue has a backlog if an item has been ready for this long, as in the alert rule. */
const BACKLOG_MS = 600_000

/** The texts and routes of the two settings that limit ended items. */
const KEEP = { path: 'keep', items: 'finished items', lost: 'results', without: 'no', hint: 'none' }
const KEEP_DEAD = { path: 'keep-dead', items: 'dead letters', lost: 'values', without: 'all', hint: 'all' }

async function load (app) {
  const { ns, open } = state
  const [{ queues }, page] = await Promise.all([
    request('queues', { query: { ns } }),
    open && loadList(ns, open)
  ])
  // The user may have moved on in the meantime.
  if (ns !== state.ns) return
  const isNew = open === state.open && state.page === undefined
  Object.assign(state, { queues, ...(open === state.open ? { page } : {}) })
  app.draw()
  if (isNew && open?.isLinked) showLinked(open)
}

const refresh = refreshing(REFRESH_MS, load)

const show = (app, open) => act(async () => {
  Object.assign(state, { open, page: undefined })
  forgetLink()
  await load(app)
})

/** Returns a button that changes a queue. `ask`: the texts of a question before that. `done` returns the message for the response. */
function changeButton (app, name, { label, kind = '', method = 'POST', path, listed, body, ask, done }) {
  const query = { ns: state.ns, listed }
  return el('button', {
    type: 'button', class: `small ${kind}`,
    onclick: change(async () => {
      if (ask !== undefined && !await confirmed(...ask)) return
      say(done(await request(`queues/${inPath(name)}${path}`, { method, query, body })))
      await load(app)
    })
  }, label)
}

function drawQueue (app, queue) {
  const { name, paused, oldestReadyFor } = queue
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
        el('h2', null, name, paused && el('span', { class: 'pill warn' }, 'paused'),
          queue.unattendedFor !== undefined && el('span', { class: 'pill bad' }, 'unattended'),
          !paused && oldestReadyFor > BACKLOG_MS && el('span', { class: 'pill bad' }, 'backlog')),
        oldestReadyFor !== undefined && el('p', { class: 'note' }, `The oldest item has been ready for ${duration(oldestReadyFor)}`),
        queue.unattendedFor !== undefined && el('p', { class: 'note' }, `No consumer has taken an item for ${duration(queue.unattendedFor)}`),
        open && state.page && el('p', { class: 'note' }, limitsText(state.page.limits)),
        app.mayChange && drawQueueMenu(app, queue)),
      el('div', { class: 'parts' }, Object.entries(STATES).filter(([which]) => queue[which] !== undefined).map(part))),
    open && state.page && drawKeep(app, name, KEEP, state.page.keep),
    open?.state === 'dead' && state.page && drawKeep(app, name, KEEP_DEAD, state.page.keepDead),
    open && state.page && drawList({
      app, show: next => show(app, next), changeButton: button => changeButton(app, name, button)
    }, open, state.page))
}

/** Returns a duration in the largest unit that is exact, as the gateway reads it. */
function exactDuration (ms) {
  const [unit, size] = [['d', 86_400_000], ['h', 3_600_000], ['m', 60_000], ['s', 1_000], ['ms', 1]].find(([, size]) => ms % size === 0)
  return `${ms / size}${unit}`
}

/** Shows the setting `keep` or `keepDead`, and a form that replaces it. */
function drawKeep (app, name, { path, items, lost, without, hint }, keep) {
  const age = keep?.age === undefined ? undefined : exactDuration(keep.age)
  const limits = [keep?.count && `at most ${count(keep.count)}`, age && `for ${age}`].filter(Boolean)
  const text = keep === undefined ? `Keeps ${without} ${items}` : `Keeps ${items}, ${limits.join(', ')}`
  if (!app.mayChange) return el('p', { class: 'note keep' }, text)
  const query = { ns: state.ns }
  const save = change(async ({ target: { elements } }) => {
    const body = { count: elements.count.value === '' ? undefined : Number(elements.count.value), age: elements.age.value.trim() || undefined }
    const isNone = (body.count ?? body.age) === undefined
    const mayDelete = without === 'all' ? !isNone : keep !== undefined
    const warning = `${isNone ? `All its ${items}` : `The ${items} beyond these limits`} are deleted with their ${lost}.`
    if (mayDelete && !await confirmed(`Change what ${name} keeps?`, warning, 'Change')) return
    await request(`queues/${inPath(name)}/${path}`, { query, ...isNone ? { method: 'DELETE' } : { method: 'POST', body } })
    say(`${name} keeps ${isNone ? `${without} ` : ''}${items}`)
    await load(app)
  })
  return el('details', { class: 'keep' }, el('summary', { class: 'note' }, text),
    el('form', { onsubmit: save },
      el('label', null, 'At most', el('input', { name: 'count', type: 'number', min: 1, max: 1_000_000, value: keep?.count })),
      el('label', null, 'For', el('input', {
        name: 'age', type: 'text', value: age, placeholder: '7d', pattern: '.*[a-z] *', title: 'A duration with its unit, such as 7d'
      })),
      el('button', { type: 'submit', class: 'small primary' }, 'Save'),
      el('span', { class: 'note' }, `Leave both empty to keep ${hint}`)))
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

export const queues = {
  enter (app) {
    Object.assign(state, { ns: app.group.namespace, queues: [], open: linkedItem(app), page: undefined })
    refresh.start(app)
  },
  leave () { refresh.stop() },
  draw: app => state.queues.length === 0
    ? el('section', { class: 'card empty' }, el('p', null, 'There are no queues in this namespace'))
    : state.queues.map(queue => drawQueue(app, queue))
}
