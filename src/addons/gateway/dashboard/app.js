import { LoginNeeded, request } from './api.js'
import { mayChange } from './changes.js'
import { cron } from './cron.js'
import { act, el, render, say } from './dom.js'
import { plural, setNames } from './format.js'
import { keys } from './keys.js'
import { locks } from './locks.js'
import { overview, problemOf } from './overview.js'
import { pool } from './pool.js'
import { queues } from './queues.js'

const pages = {
  pool: { title: 'Pool', ...pool },
  overview: { title: 'Overview', draw: overview },
  keys: { title: 'Keys', ...keys },
  queues: { title: 'Queues', ...queues },
  locks: { title: 'Locks', ...locks },
  cron: { title: 'Cron', ...cron }
}
const byId = id => document.getElementById(id)

const MAX_SAMPLES = 90
const MAX_EVENTS = 500
/** Maximum number of namespaces in one warning. */
const MAX_NAMES = 5

/** What the pages show. They call `draw` after they have changed something. */
const app = {
  mesh: undefined,
  /** The selected namespace. */
  group: undefined,
  /** Peer ids of all nodes, sorted, so that each keeps its position and colour. */
  peers: [],
  /** Names of the pools that the user may see. */
  pools: [],
  events: [],
  /** Commit indexes of the last seconds, by namespace. */
  samples: new Map(),
  get mayChange () { return mayChange() },
  isAdmin: false,
  page: undefined,
  /** The parameters in an address such as `#queues?ns=…`. */
  get link () { return Object.fromEntries(new URLSearchParams(location.hash.split('?')[1])) },
  draw,
  refresh: () => {},
  select (namespace) {
    if (namespace === app.group?.namespace) return
    app.page?.leave?.()
    app.group = app.mesh.namespaces.find(group => group.namespace === namespace)
    app.page?.enter?.(app)
    draw()
  }
}

function draw () {
  if (app.mesh === undefined || app.page === undefined) return
  if (app.group === undefined && !app.page.isForNode) {
    render(byId('main'), el('section', { class: 'card empty' }, el('p', null, 'This node serves no namespace'),
      el('p', null, 'It may still be starting. But namespaces with a key appear only if the program names them in the option "namespaces".')))
    return
  }
  drawHeader()
  render(byId('main'), el('h1', { class: 'sr' }, app.page.title), app.page.draw(app))
}

function drawHeader () {
  const { mesh: { namespaces }, group } = app
  const troubles = namespaces.map(each => ({ ...each, problem: problemOf(each) })).filter(({ problem }) => problem !== undefined)
  const health = byId('health')
  const text = troubles.length === 0 ? 'All groups healthy' : `${plural(troubles.length, 'group')} in trouble`
  if (health.textContent !== text) health.textContent = text
  health.className = `pill ${troubles.length === 0 ? 'good' : troubles.some(({ problem }) => problem.level === 'bad') ? 'bad' : 'warn'}`
  // A node that fails is a trouble of many groups, and needs only one banner.
  const texts = new Map()
  for (const { namespace, problem } of troubles) texts.set(problem.text, { ...problem, names: [...texts.get(problem.text)?.names ?? [], namespace] })
  render(byId('warnings'), [...texts.values()].map(({ level, text, names }) => {
    const more = names.length - MAX_NAMES
    const listed = `${names.slice(0, MAX_NAMES).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
    return el('p', { class: `warning ${level}`, 'data-key': text }, el('strong', null, text), el('span', null, listed))
  }))
  const select = byId('namespace')
  select.parentElement.hidden = namespaces.length < 2
  render(select, namespaces.map(({ namespace }) => el('option', { value: namespace }, namespace)))
  if (group !== undefined && select.value !== group.namespace) select.value = group.namespace
}

function onMesh (mesh) {
  app.mesh = mesh
  setNames(mesh.namespaces.flatMap(({ members }) => members))
  app.peers = [...new Set(mesh.namespaces.flatMap(({ members }) => members.map(({ peer }) => peer)))].sort()
  app.events = [...app.events, ...mesh.events].slice(-MAX_EVENTS)
  for (const { namespace, commitIndex } of mesh.namespaces) {
    app.samples.set(namespace, [...app.samples.get(namespace) ?? [], { at: mesh.at, commitIndex }].slice(-MAX_SAMPLES))
  }
  const hadGroup = app.group !== undefined
  app.group = mesh.namespaces.find(({ namespace }) => namespace === app.group?.namespace) ?? mesh.namespaces[0]
  if (app.page === undefined || (!hadGroup && app.group !== undefined)) openPage()
  else draw()
}

/** Shows the page that the address names after its `#`. */
function openPage () {
  const offered = Object.entries(pages).filter(([id]) => id !== 'pool' || app.pools.length > 0)
  const name = offered.find(([id]) => id === location.hash.slice(1).split('?')[0])?.[0] ?? (app.pools.length > 0 ? 'pool' : 'overview')
  render(byId('pages'), offered.map(([id, { title }]) => el('a', { href: `#${id}`, 'aria-current': id === name ? 'page' : undefined }, title)))
  app.page?.leave?.()
  app.page = pages[name]
  const { ns } = app.link
  app.group = app.mesh?.namespaces.find(({ namespace }) => namespace === ns) ?? app.group
  if (ns !== undefined && app.group !== undefined && ns !== app.group.namespace) say(`This node does not show the namespace ${ns}`, 'bad')
  document.title = `${app.page.title} · raftmesh`
  if (app.group !== undefined || app.page.isForNode) app.page.enter?.(app)
  draw()
}

function showLogin (advice = 'Use the secret of this gateway, or an access token.') {
  app.page?.leave?.()
  app.page = undefined
  byId('pages').replaceChildren()
  for (const id of ['logout', 'changes']) byId(id).hidden = true
  render(byId('main'), el('form', {
    class: 'card login',
    onsubmit: act(async () => {
      await request('session', { method: 'POST', body: { secret: byId('secret').value } }).catch(error => {
        throw error instanceof LoginNeeded ? new Error('The secret is wrong') : error
      })
      await begin()
    })
  },
  el('h1', null, 'Log in'),
  el('p', { class: 'note' }, advice),
  el('label', null, 'Secret', el('input', { id: 'secret', type: 'password', required: true, autocomplete: 'current-password' })),
  el('button', { class: 'primary' }, 'Log in')))
  byId('secret').focus()
}

/** Asks whether a login is needed, and then follows the mesh. */
async function begin () {
  let status
  try {
    status = await request('status')
  } catch (error) {
    if (!(error instanceof LoginNeeded)) throw error
    showLogin(error.advice)
    return
  }
  app.isAdmin = status.admin
  app.pools = status.pools
  byId('changes').hidden = false
  byId('logout').hidden = !status.needsLogin
  const source = new EventSource('v1/mesh')
  source.addEventListener('mesh', ({ data }) => { onMesh(JSON.parse(data)) })
  source.onerror = () => {
    // A browser tries again by itself, unless the gateway refused the request.
    if (source.readyState === EventSource.CLOSED) void act(begin)()
    else {
      byId('health').textContent = 'Connection lost'
      byId('health').className = 'pill bad'
    }
  }
}

byId('namespace').onchange = ({ target }) => { app.select(target.value) }
byId('changes').firstElementChild.onchange = draw
byId('logout').onclick = act(async () => {
  await request('session', { method: 'DELETE' })
  location.reload()
})

const root = document.documentElement
const chosen = localStorage.getItem('raftmesh-theme')
if (chosen !== null) root.dataset.theme = chosen
byId('theme').onclick = () => {
  const isDark = root.dataset.theme === undefined ? matchMedia('(prefers-color-scheme: dark)').matches : root.dataset.theme === 'dark'
  root.dataset.theme = isDark ? 'light' : 'dark'
  localStorage.setItem('raftmesh-theme', root.dataset.theme)
}

addEventListener('hashchange', () => {
  openPage()
  // Scrolling to the element would hide the warnings above it.
  byId('main').focus({ preventScroll: true })
  scrollTo(0, 0)
})
void act(begin)()
