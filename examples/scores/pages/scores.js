// The page of the games. The node that served it sends every change, whichever node took the action.

/** Close code of the WebSocket. */
const WRONG_SECRET = 1008

const view = document.querySelector('#view')
const offline = document.querySelector('#offline')
const error = document.querySelector('#error')
const games = new Map()
let nodes = []

/** Creates an element. Text is never parsed as HTML. */
function el (tag, properties = {}, ...children) {
  const element = Object.assign(document.createElement(tag), properties)
  element.append(...children)
  return element
}

function connect () {
  const socket = new WebSocket(`${location.origin.replace('http', 'ws')}/api/live`)
  // Only operators see the nodes. The page of the cluster has stored their secret for this tab.
  socket.addEventListener('open', () => { if (sessionStorage.secret !== undefined) socket.send(sessionStorage.secret) })
  socket.addEventListener('message', ({ data }) => {
    const message = JSON.parse(data)
    if (message.games !== undefined) {
      games.clear()
      for (const game of message.games) games.set(game.id, game)
    }
    if (message.collection === 'games') games.set(message.document.id, message.document)
    if (message.nodes !== undefined) nodes = message.nodes
    offline.hidden = true
    render()
  })
  socket.addEventListener('close', ({ code }) => {
    if (code === WRONG_SECRET) sessionStorage.removeItem('secret')
    const others = nodes.filter(node => !node.self && node.httpAddr !== undefined)
    offline.replaceChildren('This node does not answer. ', others.length === 0 ? 'Trying again…' : 'Continue on ', ...others.flatMap((node, i) => [
      i === 0 ? '' : ' or ', el('a', { href: `${node.httpAddr}/${location.hash}` }, new URL(node.httpAddr).host)
    ]))
    offline.hidden = false
    setTimeout(connect, 1000)
  })
}

function render () {
  document.querySelector('#nodes').replaceChildren(...nodes.map(node => el('a', {
    className: ['node', node.self ? 'self' : '', node.online ? '' : 'offline', node.leader ? 'leader' : ''].join(' '),
    href: node.httpAddr === undefined ? '' : `${node.httpAddr}/${location.hash}`,
    title: [node.leader ? 'Leader' : node.voter ? 'Voter' : 'Non-voter', node.self ? 'serves this page' : node.online ? 'online' : 'offline'].join(', ')
  }, node.httpAddr === undefined ? node.id : new URL(node.httpAddr).host)))
  const game = games.get(decodeURIComponent(location.hash.slice(1)))
  view.replaceChildren(...game === undefined ? listOfGames() : scoreboard(game))
}

function listOfGames () {
  const cards = [...games.values()].sort((a, b) => a.finished - b.finished || a.id.localeCompare(b.id)).map(game => {
    const line = team => el('div', { className: 'line' }, el('span', {}, game[team]), el('strong', {}, String(game.score[team])))
    return el('a', { className: 'card', href: `#${game.id}` }, state(game), line('home'), line('away'))
  })
  const create = el('button', { className: 'card new', onclick: () => { document.querySelector('#new-game').showModal() } }, '+ New game')
  return [el('section', { className: 'cards' }, ...cards, create)]
}

const state = game => el('span', { className: game.finished ? 'state' : 'state playing' }, game.finished ? 'Final' : 'Live')

function scoreboard (game) {
  const side = team => {
    const buttons = [1, 2, 3, -1].map(points => el('button', {
      disabled: game.finished, onclick: () => act({ type: 'score', game: game.id, team, points })
    }, points > 0 ? `+${points}` : '−1'))
    return el('div', { className: `side ${team}` },
      el('h2', {}, game[team]), el('output', {}, String(game.score[team])), el('div', { className: 'buttons' }, ...buttons))
  }
  const plays = game.plays.map(({ team, points, user, time }) => el('li', { className: team },
    el('strong', {}, points > 0 ? `+${points}` : String(points)), ` ${game[team]}`,
    el('span', {}, `${user} · ${new Date(time).toLocaleTimeString()}`)))
  const finish = el('button', { onclick: () => act({ type: 'finishGame', game: game.id }) }, 'End the game')
  return [
    el('section', { className: 'board' }, side('home'), el('div', { className: 'middle' }, state(game), ...game.finished ? [] : [finish]), side('away')),
    el('ol', { className: 'plays' }, ...plays)
  ]
}

/** Sends an action. Asks for a name if there is no valid token yet. */
async function act (action) {
  const response = await post('/api/action', action, { Authorization: `Bearer ${localStorage.token ?? ''}` })
  if (response.status === 401) return await login() && await act(action)
  error.hidden = response.ok
  if (!response.ok) error.textContent = (await response.json()).error
  return response.ok
}

async function login () {
  const input = await ask(document.querySelector('#login'))
  if (input === undefined) return false
  const response = await post('/api/login', input)
  if (response.ok) localStorage.token = (await response.json()).token
  return response.ok
}

async function post (path, body, headers = {}) {
  return await fetch(path, { method: 'POST', headers: { 'Content-Type': 'application/json', ...headers }, body: JSON.stringify(body) })
}

/** Opens a dialog. Resolves with the values of its form, or undefined if it was cancelled. */
async function ask (dialog) {
  dialog.returnValue = 'cancel'
  dialog.showModal()
  await new Promise(resolve => { dialog.addEventListener('close', resolve, { once: true }) })
  return dialog.returnValue === 'cancel' ? undefined : Object.fromEntries(new FormData(dialog.querySelector('form')))
}

for (const dialog of document.querySelectorAll('dialog')) {
  dialog.querySelector('[value=cancel]').addEventListener('click', () => { dialog.close('cancel') })
  dialog.querySelector('.primary').value = 'done'
}
document.querySelector('#new-game form').addEventListener('submit', async event => {
  const { home, away } = Object.fromEntries(new FormData(event.target))
  const game = `${home}-${away}-${Date.now().toString(36)}`.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-').replace(/^-/, '').slice(-64)
  if (await act({ type: 'createGame', game, home, away })) location.hash = game
  event.target.reset()
})
addEventListener('hashchange', render)
connect()
