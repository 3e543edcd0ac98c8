// The page of the cluster. Every request carries the secret, which stays in this tab.

const $ = selector => document.querySelector(selector)
let secret = ''

async function request (path, body) {
  const response = await fetch(path, {
    method: body === undefined ? 'GET' : 'POST',
    headers: { 'X-Raft-Secret': secret, ...body === undefined ? {} : { 'Content-Type': 'application/json' } },
    body: JSON.stringify(body)
  })
  const text = await response.text()
  $('#error').hidden = response.ok
  $('#error').textContent = text.startsWith('{') ? JSON.parse(text).error : text
  if (response.ok) show(JSON.parse(text))
  return response.ok
}

function show ({ nodeId, term, faultTolerance, nodes }) {
  $('#unlock').hidden = true
  $('#status').hidden = false
  const safety = ['No voter may fail now.', 'One voter may fail now.'][faultTolerance] ?? `${faultTolerance} voters may fail now.`
  $('#summary').textContent = `You are on node ${nodeId}, in term ${term}. ${faultTolerance >= 0 ? safety : 'There is no leader.'}`
  $('#rows').replaceChildren(...nodes.map(node => {
    const row = document.createElement('tr')
    const address = document.createElement('a')
    Object.assign(address, { href: `${node.httpAddr}/api/cluster`, textContent: node.httpAddr ?? '' })
    const role = node.leader ? 'Leader' : node.voter ? 'Voter' : 'Non-voter'
    for (const cell of [node.id, address, node.online ? role : `${role}, offline`]) row.insertCell().append(cell)
    return row
  }))
}

$('#unlock').addEventListener('submit', async event => {
  event.preventDefault()
  secret = new FormData(event.target).get('secret')
  if (!await request('/api/cluster/status')) return
  // With it, the page of the games shows the nodes.
  sessionStorage.secret = secret
  setInterval(() => request('/api/cluster/status'), 2000)
})
$('#join').addEventListener('submit', async event => {
  event.preventDefault()
  const { httpAddr, pubKey, nonVoter } = Object.fromEntries(new FormData(event.target))
  if (await request('/api/cluster/join', { httpAddr, pubKey, nonVoter: nonVoter === 'on' })) event.target.reset()
})
