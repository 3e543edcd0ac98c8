/** Shows the configuration, event logs, queues, locks and cron jobs of a namespace. */
import { addressOf } from './address.js'
import { inPath, NotAuthorized, readEach } from './api.js'
import { drawTable, el } from './dom.js'
import { visible } from './format.js'

const REFRESH_MS = 10_000
const MAX_ROWS = 100
const textOf = text => text ?? '(not text)'

async function readProject (get, name) {
  const { entries } = await get(`config/${inPath(name)}`)
  return { headings: ['Key', 'Version', 'Value'], rows: entries.map(({ key, version, value }) => [visible(key), version, textOf(value)]) }
}

async function readLog (get, log) {
  const { events } = await get('events', { log, limit: MAX_ROWS + 1 })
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

/** Reads this many `pages` of names. */
async function readNames (get, { path, field }, pages) {
  const list = { names: [], more: true }
  try {
    for (let page = 0; page < pages && list.more; page++) {
      const { [field]: found, more } = await get(path, { after: list.names.at(-1) })
      Object.assign(list, { names: [...list.names, ...found.map(each => each.name ?? each)], more })
    }
    return list
  } catch (error) {
    // A token may have the right to read only some kinds.
    if (error instanceof NotAuthorized) return { names: [] }
    throw error
  }
}

const drawRows = ({ headings, rows }) => rows.length === 0
  ? []
  : [
      drawTable(headings, rows.slice(0, MAX_ROWS).map(row => el('tr', null, row.map(cell => el('td', null, String(cell)))))),
      rows.length > MAX_ROWS && el('p', { class: 'note' }, `These are the first ${MAX_ROWS}`)
    ]

export function followContents (app) {
  const pages = new Map(KINDS.map(({ path }) => [path, 1]))
  const feed = app.follow('the other data of this namespace', REFRESH_MS, async get => {
    const kinds = await readEach(KINDS, async kind => ({ ...kind, ...await readNames(get, kind, pages.get(kind.path)) }))
    return kinds.filter(({ names }) => names.length > 0)
  })
  /** The project or log that the user looks at. */
  let open
  const show = (name, read) => {
    open?.feed.stop()
    open = { name, feed: app.follow(visible(name), REFRESH_MS, async get => await read(get, name)) }
    app.draw()
    document.getElementById('opened').focus()
  }
  const showMore = path => {
    pages.set(path, pages.get(path) + 1)
    void feed.refresh()
  }
  const button = (label, onclick) => el('button', { type: 'button', class: 'link', onclick }, label)
  const drawKind = ({ title, path, read, names, more }) => el('p', null, `${title}: `,
    names.map((name, i) => [i > 0 && ', ', read === undefined
      ? el('a', { href: addressOf({ page: path, ns: app.ns }) }, visible(name))
      : button(visible(name), () => { show(name, read) })]),
    more === true && [' and ', button('more', () => { showMore(path) })])
  return {
    hasData: () => feed.value?.length > 0,
    draw () {
      const parts = feed.draw(kinds => kinds.map(drawKind)).filter(Boolean)
      return parts.length > 0 && el('section', { class: 'card contents' },
        el('h2', null, 'In this namespace'), parts,
        open && el('div', { 'data-key': 'opened' }, el('h2', { id: 'opened', tabindex: -1 }, visible(open.name)), open.feed.draw(drawRows, 'It is empty')))
    }
  }
}
