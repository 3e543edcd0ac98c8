import { amendAddress, drawPager, readAddress } from './address.js'
import { inPath } from './api.js'
import { change, confirmed, drawWarning, el, say } from './dom.js'
import { count, duration, exactDuration, visible } from './format.js'
import { drawList, linkedItem, readList, STATES } from './queue-items.js'

const REFRESH_MS = 2_000
/** A queue has a backlog if an item has been ready for this long, as in the alert rule. */
const BACKLOG_MS = 600_000

/** The texts and routes of the two settings that limit ended items. */
const KEEP = { path: 'keep', items: 'finished items', lost: 'results', without: 'no', hint: 'none' }
const KEEP_DEAD = { path: 'keep-dead', items: 'dead letters', lost: 'values', without: 'all', hint: 'all' }

/** Returns a button that changes a queue. `ask`: the texts of a question before that. `done` returns the message for the response. */
function changeButton (app, name, { label, kind = '', method = 'POST', path, listed, body, ask, done }) {
  return el('button', {
    type: 'button', class: `small ${kind}`,
    onclick: change(async () => {
      if (ask !== undefined && !await confirmed(...ask)) return
      say(done(await app.send(`queues/${inPath(name)}${path}`, { method, query: { listed }, body })))
      await app.refresh()
    })
  }, label)
}

/** `list` is the open list of any queue, with its `feed`. `show` opens another one. */
function drawQueue (app, queue, list, show) {
  const { name, paused, oldestReadyFor } = queue
  const open = list?.name === name ? list : undefined
  const settings = open?.feed.value
  const part = ([which, { label, one }]) => {
    const isShown = open?.state === which
    return el('button', {
      type: 'button', class: `part ${which === 'dead' && queue.dead > 0 ? 'bad' : ''} ${isShown ? 'selected' : ''}`,
      'aria-expanded': String(isShown), onclick: () => { show(isShown ? undefined : { name, state: which, starts: [] }) }
    }, el('strong', null, count(queue[which])), el('span', null, which === 'dead' && queue.dead === 1 ? one : label))
  }
  return el('section', { class: 'card queue', 'data-key': name },
    el('div', { class: 'summary' },
      el('div', { class: 'title' },
        el('h2', null, visible(name), paused && el('span', { class: 'pill warn' }, 'paused'),
          queue.unattendedFor !== undefined && el('span', { class: 'pill bad' }, 'unattended'),
          queue.heldKeys !== undefined && el('span', { class: 'pill bad' }, 'keys held by dead letters'),
          !paused && oldestReadyFor > BACKLOG_MS && el('span', { class: 'pill bad' }, 'backlog')),
        oldestReadyFor !== undefined && el('p', { class: 'note' }, `The oldest item has been ready for ${duration(oldestReadyFor)}`),
        queue.unattendedFor !== undefined && el('p', { class: 'note' }, `No consumer has taken an item for ${duration(queue.unattendedFor)}`),
        settings && el('p', { class: 'note', 'data-key': 'limits' }, limitsText(settings.limits)),
        app.mayChange && drawQueueMenu(app, queue)),
      el('div', { class: 'parts' }, Object.entries(STATES).filter(([which]) => queue[which] !== undefined).map(part))),
    settings && drawKeep(app, name, KEEP, settings.keep),
    settings && open.state === 'dead' && drawKeep(app, name, KEEP_DEAD, settings.keepDead),
    open && drawList({ app, show, changeButton: button => changeButton(app, name, button) }, open))
}

/** The limit that each field showed when the user began to type in it. From then on, the field does not follow the queue. */
const typedOver = new WeakMap()

const textOf = (name, limit) => limit === null ? '' : name === 'age' ? exactDuration(limit) : String(limit)

/** Returns the limits that the user has changed in the form, each with `from` and `to`. `keep` has the present ones. */
function changesOf ({ elements }, keep) {
  const changes = {}
  for (const field of [elements.count, elements.age].filter(field => typedOver.has(field))) {
    const [{ name }, from, text] = [field, typedOver.get(field), field.value.trim()]
    if (text !== textOf(name, from)) changes[name] = { from, to: text === '' ? null : name === 'count' ? Number(text) : text }
  }
  // An empty field deletes all finished items if the other limit is gone too. So that one must be as the question names it.
  if (Object.values(changes).some(({ to }) => to === null)) {
    for (const name of ['count', 'age']) changes[name] ??= { from: keep?.[name] ?? null, to: keep?.[name] ?? null }
  }
  return changes
}

/** Shows the setting `keep` or `keepDead`, and a form that changes it. */
function drawKeep (app, name, { path, items, lost, without, hint }, keep) {
  const describe = ({ count: most, age } = {}) => {
    const parts = [most && `at most ${count(most)}`, age && `for ${typeof age === 'number' ? exactDuration(age) : age}`].filter(Boolean)
    return parts.length === 0 ? `${without} ${items}` : `${items}, ${parts.join(', ')}`
  }
  const text = `Keeps ${describe(keep)}`
  if (!app.mayChange) return el('p', { class: 'note keep', 'data-key': path }, text)
  const showStored = async form => {
    await app.refresh()
    form.reset()
    for (const field of form.elements) typedOver.delete(field)
  }
  const save = change(async ({ target: form }) => {
    const body = changesOf(form, keep)
    if (Object.keys(body).length === 0) {
      say('You have changed nothing')
      return await showStored(form)
    }
    const next = { ...keep, ...Object.fromEntries(Object.entries(body).map(([limit, { to }]) => [limit, to])) }
    const isNone = !next.count && !next.age
    const mayDelete = without === 'all' ? !isNone : keep !== undefined
    const warning = `It will keep ${describe(next)}. ${isNone ? `All its ${items}` : 'The others'} are deleted with their ${lost}.`
    if (mayDelete && !await confirmed(`Change what ${visible(name)} keeps?`, warning, 'Change')) return
    await app.send(`queues/${inPath(name)}/${path}`, { method: 'PATCH', body }).catch(async error => {
      if (error.kind === 'ConflictError') await showStored(form)
      throw error
    })
    say(`Changed which ${items} ${visible(name)} keeps`)
    await showStored(form)
  })
  const noteTyping = ({ target }) => { if (!typedOver.has(target)) typedOver.set(target, keep?.[target.name] ?? null) }
  return el('details', { class: 'keep', 'data-key': path }, el('summary', { class: 'note' }, text),
    el('form', { onsubmit: save, oninput: noteTyping },
      el('label', null, 'At most', el('input', { name: 'count', type: 'number', min: 1, max: 1_000_000, value: keep?.count })),
      el('label', null, 'For', el('input', {
        name: 'age', type: 'text', value: keep?.age && exactDuration(keep.age), placeholder: '7d', pattern: '.*[a-z] *',
        title: 'A duration with its unit, such as 7d'
      })),
      el('button', { type: 'submit', class: 'small primary' }, 'Save'),
      el('span', { class: 'note' }, `Leave both empty to keep ${hint}`)))
}

function limitsText ({ concurrency, rate, period }) {
  const parts = [concurrency > 0 && `${count(concurrency)} at a time`, rate > 0 && `${count(rate)} in ${exactDuration(period)}`].filter(Boolean)
  return parts.length === 0 ? 'No limits' : `At most ${parts.join(' and ')}`
}

function drawQueueMenu (app, { name, paused }) {
  return el('menu', null,
    changeButton(app, name, paused
      ? { label: 'Resume', path: '/resume', done: () => `${visible(name)} continues` }
      : { label: 'Pause', path: '/pause', done: () => `${visible(name)} is paused` }),
    changeButton(app, name, {
      label: 'Delete queue', kind: 'danger', method: 'DELETE', path: '', done: () => `${visible(name)} is deleted`,
      ask: [`Delete the queue ${visible(name)}?`, 'All its items, ids, settings and limits are lost.', 'Delete']
    }))
}

export function queues (app) {
  const { after } = readAddress()
  const feed = app.follow('the queues', REFRESH_MS, async get => await get('queues', { after }))
  const withFeed = list => list && { ...list, feed: app.follow('the items', REFRESH_MS, async get => await readList(get, list)) }
  /**
   * The list that the user looks at: the name of a queue, a state, and `starts`, where its further pages begin. A search has `wanted`
   * instead of a state: the queries for single items.
   */
  let open = withFeed(linkedItem())
  const show = list => {
    open?.feed.stop()
    open = withFeed(list)
    amendAddress({ queue: undefined, item: undefined })
    app.draw()
  }
  // The queue of a link comes first, because it may be in another part of the list.
  const linked = open?.name
  return () => feed.draw(({ queues, more }) => {
    const isWhole = after === undefined && !more
    const link = linked !== undefined && open?.name === linked ? open : undefined
    let first = queues.find(({ name }) => name === linked)
    if (!isWhole && link?.feed.value !== undefined) first ??= { ...link.feed.value, name: linked }
    return [
      isWhole && link !== undefined && first === undefined &&
        drawWarning('link', 'warn', `There is no queue ${visible(linked)}`, 'It may have been deleted'),
      [first, ...queues.filter(queue => queue !== first)].filter(Boolean).map(queue => drawQueue(app, queue, open, show)),
      drawPager('queues', more ? queues.at(-1).name : undefined)
    ]
  }, 'There are no queues in this namespace')
}
