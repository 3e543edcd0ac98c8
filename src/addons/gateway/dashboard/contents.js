/** Shows the configuration, event logs, queues, locks and cron jobs of a namespace. */
import { inPath, NotAuthorized, request } from './api.js'
import { act, drawTable, el } from './dom.js'

const MAX_ROWS = 100
const textOf = text => text ?? '(not text)'

async function readProject (ns, name) {
  const { entries } = await request(`config/${inPath(name)}`, { query: { ns } })
  return { headings: ['Key', 'Version', 'Value'], rows: entries.map(({ key, version, value }) => [key, version, textOf(value)]) }
}

async function readLog (ns, log) {
  const { events } = await request('events', { query: { ns, log, limit: MAX_ROWS + 1 } })
  return { headings: ['Index', 'Event'], rows: events.map(({ index, event }) => [index, textOf(event)]) }
}

/** The route `path` lists the names of a kind, in `field` of its response. A kind without `read` links to the page `path`. */
const KINDS = [
  { title: 'Configuration', path: 'config', field: 'projects', read: readProject },
  { title: 'Event logs', path: 'logs', field: 'logs', read: readLog },
  { title: 'Queues', path: 'queues', field: 'queues' },
  { title: 'Locks', path: 'locks', field: 'locks' },
  { title: 'Cron jobs', path: 'cron', field: 'jobs' }
]

let state = { kinds: [], isComplete: false }

async function readNames (ns, { path, field }) {
  try {
    const { [field]: found, more } = await request(path, { query: { ns } })
    return { names: found.map(each => each.name ?? each), more }
  } catch (error) {
    // A token may have the right to read only some kinds.
    if (error instanceof NotAuthorized) return { names: [] }
    throw error
  }
}

export async function loadContents (app) {
  const own = state = { ns: app.group.namespace, kinds: [], isComplete: false }
  const kinds = await Promise.all(KINDS.map(async kind => {
    const list = await readNames(own.ns, kind).catch(error => {
      own.failure = error.message
      return { names: [] }
    })
    return { ...kind, ...list }
  }))
  own.kinds = kinds.filter(({ names }) => names.length > 0)
  own.isComplete = own.failure === undefined
  app.draw()
}

/** Whether all lists have arrived, and are empty. */
export const hasNoContents = () => state.isComplete && state.kinds.length === 0

export const hasContents = () => state.kinds.length > 0

export function drawContents (app) {
  const own = state
  const { ns, kinds, open, failure } = own
  const drawName = ({ path, read }, name) => read === undefined
    ? el('a', { href: `#${path}?${new URLSearchParams({ ns })}` }, name)
    : el('button', {
      type: 'button', class: 'link',
      onclick: act(async () => {
        own.open = { name, ...await read(ns, name) }
        app.draw()
      })
    }, name)
  return (hasContents() || failure !== undefined) && el('section', { class: 'card contents' },
    el('h2', null, 'In this namespace'),
    failure !== undefined && el('p', { role: 'alert' }, `Cannot list all data. ${failure}`),
    kinds.map(kind => el('p', null, `${kind.title}: `, kind.names.map((name, i) => [i > 0 && ', ', drawName(kind, name)]),
      kind.more === true && ` and more. These are the first ${kind.names.length}`)),
    open !== undefined && [
      el('h2', null, open.name),
      drawTable(open.headings, open.rows.slice(0, MAX_ROWS).map(row => el('tr', null, row.map(cell => el('td', null, String(cell)))))),
      open.rows.length > MAX_ROWS && el('p', { class: 'note' }, `These are the first ${MAX_ROWS}`)
    ])
}
