import { addressOf, amendAddress, readAddress } from './address.js'
import { LoginNeeded, request } from './api.js'
import { mayChange } from './changes.js'
import { cron } from './cron.js'
import { act, drawWarning, el, render } from './dom.js'
import { closeEditor, hasDraft, mayDropDraft } from './editor.js'
import { Feed } from './feed.js'
import { count, plural, setNames } from './format.js'
import { keys } from './keys.js'
import { locks } from './locks.js'
import { absenceOf, hasNoLeader, overview, problemOf } from './overview.js'
import { pool } from './pool.js'
import { queues } from './queues.js'

/** `open(app)` starts the feeds of a page, and returns the function that draws it. */
const pages = {
  pool: { title: 'Pool', open: pool },
  overview: { title: 'Overview', open: overview },
  keys: { title: 'Keys', open: keys },
  queues: { title: 'Queues', open: queues },
  locks: { title: 'Locks', open: locks },
  cron: { title: 'Cron', open: cron }
}
const byId = id => document.getElementById(id)

const REFRESH_MS = 1_000
const MAX_SAMPLES = 90
const MAX_EVENTS = 500
/** Maximum number of namespaces in one warning. */
const MAX_NAMES = 5

/** The page that is open: its `id`, `ns`, `feeds` and function `draw`. `clusterId` names the group that it has read first. */
let page

/** The mesh as the node sees it. */
const meshFeed = new Feed({ subject: 'the state of the groups', everyMs: REFRESH_MS, read: readMesh, onChange: onMesh })

/** What the pages show. They call `draw` after they have changed something. */
const app = {
  get mesh () { return meshFeed.value },
  /** Name of the selected namespace. */
  get ns () { return page?.ns },
  /** Its state. Undefined if the node does not serve it now. */
  get group () { return app.mesh.namespaces.find(({ namespace }) => namespace === app.ns) },
  /** Peer ids of all nodes, sorted, so that each keeps its position and colour. */
  get peers () { return [...new Set(app.mesh.namespaces.flatMap(({ members }) => members.map(({ peer }) => peer)))].sort() },
  /** Commit indexes of the last seconds, by namespace. */
  samples: new Map(),
  get clusterId () { return page.clusterId },
  /** The rows of a pool's directory are the pool's own. One that is deleted makes a tenant disappear. */
  get isDirectory () { return app.mesh.pools.includes(app.ns) && page.id !== 'pool' && page.id !== 'overview' },
  get isTenant () { return app.mesh.pools.some(pool => app.ns?.startsWith(`${pool}/`)) },
  get mayChange () { return mayChange() && !app.isDirectory },
  draw,
  async refresh () { await Promise.all([meshFeed.refresh(), refreshPage()]) },
  /** Returns a feed that ends with the page. `read(get, before)` reads with `get(path, query)`, by default in the selected namespace. */
  follow (subject, everyMs, read, { isForNode = false } = {}) {
    const own = page
    const { ns } = isForNode ? {} : own
    const feed = new Feed({
      subject, everyMs, onChange: draw,
      read: async (signal, before) => {
        if (!isForNode) await checkReadable(own, signal)
        return await read(async (path, query) => await request(path, { query: { ns, ...query }, signal }), before)
      }
    })
    own.feeds = [...own.feeds.filter(({ isStopped }) => !isStopped), feed]
    return feed
  }
}

async function refreshPage () { await Promise.all(page?.feeds.map(async feed => { await feed.refresh() }) ?? []) }

/** Returns the function `app.send` of a page. It is like `request`, but reaches only the group that this page has shown. */
const senderOf = own => async (path, { query, ...options }) => {
  checkSameGroup(own, await readClusterId(own.ns))
  return await request(path, { ...options, query: { ns: own.ns, ...query } })
}

const readClusterId = async (ns, signal) => (await request('members', { query: { ns }, signal })).clusterId

/** After a restore, or in a namespace that was created again, the same revisions and sequences name other data. */
function checkSameGroup (own, clusterId) {
  own.clusterId ??= clusterId
  if (own.clusterId !== clusterId) throw new Error(`Another group has the name ${own.ns} now. Reload the page to see and change it`)
}

/** Throws if a read cannot succeed. It would keep one of the browser's few connections until its timeout. */
async function checkReadable (own, signal) {
  // This node may have no copy of a pool's tenant, or one that is just leaving.
  const group = app.isTenant ? undefined : app.group
  if (meshFeed.error !== undefined) throw new Error(meshFeed.error.message)
  if (own.ns === undefined) throw new Error(absenceOf())
  if (group !== undefined && hasNoLeader(group)) throw new Error('This node knows no leader of the group')
  checkSameGroup(own, group?.clusterId ?? await readClusterId(own.ns, signal))
}

/** Continues the events and samples of `before`. After a gap there is none, because the node may be another one. */
async function readMesh (signal, before) {
  const asked = readAddress().ns
  const mesh = await request('mesh', { query: { ns: asked, since: before?.at }, signal })
  const earlier = before?.events.filter(({ at }) => at < before.at) ?? []
  setNames(mesh.namespaces.flatMap(({ members }) => members))
  app.samples = new Map(mesh.namespaces.map(({ namespace, commitIndex }) => {
    return [namespace, [...(before && app.samples.get(namespace)) ?? [], { at: mesh.at, commitIndex }].slice(-MAX_SAMPLES)]
  }))
  return { ...mesh, asked, events: [...earlier, ...mesh.events].slice(-MAX_EVENTS) }
}

function onMesh () {
  const isFirst = page === undefined || (app.ns === undefined && app.mesh.namespaces.length > 0)
  if (isFirst && meshFeed.isCurrent) openPage()
  else draw()
}

const offeredPages = () => Object.keys(pages).filter(id => id !== 'pool' || app.mesh.pools.length > 0 || readAddress().page === id)

/** Opens the page that the address names. */
function openPage () {
  const address = readAddress()
  const id = offeredPages().find(id => id === address.page) ?? offeredPages()[0]
  amendAddress({ page: id, ns: address.ns || app.mesh.namespaces[0]?.namespace })
  for (const feed of page?.feeds ?? []) feed.stop()
  page = { id, ns: readAddress().ns, feeds: [] }
  closeEditor()
  byId('confirm').close()
  render(byId('confirm-place'), id !== 'pool' && `In ${page.ns}`)
  page.draw = pages[id].open({ __proto__: app, ns: page.ns, send: senderOf(page) })
  document.title = `${pages[id].title} · raftmesh`
  // No field may keep its text for another page or namespace.
  byId('main').replaceChildren()
  draw()
}

function draw () {
  const needsLogin = meshFeed.error instanceof LoginNeeded
  const wasLoggedIn = byId('login').hidden
  byId('login').hidden = !needsLogin
  // The page is only hidden, so a draft outlasts a restart of the node.
  for (const id of ['main', 'warnings', 'pages', 'health']) byId(id).hidden = needsLogin
  const isOpen = page !== undefined && !needsLogin
  byId('changes').hidden = !isOpen
  byId('logout').hidden = !isOpen || app.mesh?.needsLogin !== true
  byId('namespace').parentElement.hidden = !isOpen || namespaceNames().length < 2
  if (needsLogin) {
    render(byId('login-advice'), meshFeed.error.advice ?? 'Use the secret of this gateway, or an access token.')
    byId('confirm').close()
    if (wasLoggedIn) byId('secret').focus()
  } else if (page === undefined || app.mesh === undefined) {
    drawHealth()
    render(byId('main'), meshFeed.drawNotice() === undefined && el('p', { class: 'empty' }, 'Loading…'))
  } else {
    drawHealth()
    drawNavigation()
    byId('main').classList.toggle('old', !meshFeed.isCurrent)
    render(byId('main'), el('h1', { class: 'sr' }, pages[page.id].title),
      app.isDirectory && drawWarning('directory', 'warn', undefined, 'This is the directory of a pool. Only the pool may change it'),
      page.draw())
  }
}

function drawHealth () {
  const showPill = (level, text) => {
    render(byId('health'), text)
    byId('health').className = `pill ${level}`
  }
  if (!meshFeed.isCurrent) {
    const notice = meshFeed.drawNotice()
    showPill('bad', notice && 'No contact')
    render(byId('warnings'), notice)
    return
  }
  const { namespaces, more } = app.mesh
  const troubles = namespaces.map(each => ({ ...each, problem: problemOf(each) })).filter(({ problem }) => problem !== undefined)
  const isBad = troubles.some(({ problem }) => problem.level === 'bad')
  if (troubles.length > 0) showPill(isBad ? 'bad' : 'warn', `${more > 0 ? 'At least ' : ''}${plural(troubles.length, 'group')} in trouble`)
  else if (more > 0) showPill('', `${count(namespaces.length)} groups healthy, ${count(more)} not checked`)
  else showPill('good', namespaces.length > 0 && 'All groups healthy')
  // A node that fails is a trouble of many groups, and needs only one banner.
  render(byId('warnings'), [...Map.groupBy(troubles, ({ problem }) => problem.text)].map(([text, groups]) => {
    const names = groups.slice(0, MAX_NAMES).map(({ namespace }) => namespace).join(', ')
    return drawWarning(text, groups[0].problem.level, text, `${names}${groups.length > MAX_NAMES ? ` and ${groups.length - MAX_NAMES} more` : ''}`)
  }))
}

const namespaceNames = () => [...new Set([...app.mesh?.namespaces.map(({ namespace }) => namespace) ?? [], app.ns].filter(Boolean))]

function drawNavigation () {
  const { ns } = app
  byId('brand').href = addressOf({ page: 'overview', ns })
  render(byId('pages'), offeredPages().map(id => {
    return el('a', { href: addressOf({ page: id, ns }), 'aria-current': id === page.id ? 'page' : undefined }, pages[id].title)
  }))
  const select = byId('namespace')
  render(select, namespaceNames().map(name => el('option', { value: name }, name)))
  if (select.value !== ns) select.value = ns
}

byId('namespace').onchange = ({ target }) => { location.hash = addressOf({ page: page.id, ns: target.value }) }
byId('changes').firstElementChild.onchange = async ({ target }) => {
  if (hasDraft()) {
    // Any redraw during the question would drop the draft otherwise.
    target.checked = true
    target.checked = !await mayDropDraft()
  }
  draw()
}
byId('login').onsubmit = act(async () => {
  await request('session', { method: 'POST', body: { secret: byId('secret').value } }).catch(error => {
    throw error instanceof LoginNeeded ? new Error('The secret is wrong') : error
  })
  byId('secret').value = ''
  await meshFeed.refresh()
  byId('main').focus({ preventScroll: true })
  await refreshPage()
})
byId('logout').onclick = act(async () => {
  await request('session', { method: 'DELETE' })
  location.reload()
})
// Following the link would replace the address of the page.
byId('skip').onclick = act(() => { byId(byId('login').hidden ? 'main' : 'secret').focus() })

const root = document.documentElement
const chosen = localStorage.getItem('raftmesh-theme')
if (chosen !== null) root.dataset.theme = chosen
byId('theme').onclick = () => {
  const isDark = root.dataset.theme === undefined ? matchMedia('(prefers-color-scheme: dark)').matches : root.dataset.theme === 'dark'
  root.dataset.theme = isDark ? 'light' : 'dark'
  localStorage.setItem('raftmesh-theme', root.dataset.theme)
}

addEventListener('beforeunload', event => { if (hasDraft()) event.preventDefault() })
addEventListener('hashchange', async ({ oldURL, newURL }) => {
  if (app.mesh === undefined) return
  if (hasDraft()) {
    history.replaceState(null, '', oldURL)
    if (!await mayDropDraft()) return
    history.replaceState(null, '', newURL)
  }
  openPage()
  // Scrolling to the element would hide the warnings above it. The arrow keys must stay with the list of namespaces.
  if (document.activeElement !== byId('namespace')) byId('main').focus({ preventScroll: true })
  scrollTo(0, 0)
})
document.addEventListener('visibilitychange', () => {
  if (document.hidden) return
  draw()
  void meshFeed.refresh().then(refreshPage)
})
// Data gets old while nothing happens.
setInterval(draw, REFRESH_MS)
