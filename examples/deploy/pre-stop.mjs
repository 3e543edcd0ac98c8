/**
 * The preStop hook of a pod. It delays SIGTERM until the groups of the pod's node keep their majority without it.
 *
 *     node pre-stop.mjs URL TURN SERVICE SECONDS
 *
 * URL      serves /ready and /safe-to-stop of the node, with the status 200 or 503
 * TURN     is a path there. A PUT creates a key with a ttl in the group, or gets 412 if the key exists
 * SERVICE  is a headless Service of the pods, without publishNotReadyAddresses. Its name lists those that are ready and do not terminate
 * SECONDS  is the longest wait. The hook then fails, which Kubernetes reports as an event, and the pod stops
 */
import { lookup } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

/** Time for which a wait must have been useless before it ends, in ms. An election is shorter. */
const USELESS_MS = 8_000

const [url, turn, service, seconds] = process.argv.slice(2)
if (!(Number(seconds) > 0)) fail('Usage: node pre-stop.mjs URL TURN SERVICE SECONDS')
const { RAFTMESH_SECRET_FILE } = process.env
const login = RAFTMESH_SECRET_FILE ? { authorization: `Bearer ${readFileSync(RAFTMESH_SECRET_FILE, 'utf8').trim()}` } : {}

function fail (message) {
  console.error(message)
  process.exit(1)
}

/** Returns whether a request succeeds. A node that does not answer counts as unavailable. */
async function passes (path, options) {
  const { ok, status } = await fetch(new URL(path, url), { ...options, signal: AbortSignal.timeout(5_000) }).catch(() => ({ ok: false, status: 503 }))
  if (!ok && status < 500 && status !== 412 && status !== 429) fail(`${path} has answered with the status ${status}. Check the arguments of the hook`)
  return ok
}

/** Two pods that ask together would each count on the other. So one gets the turn, which lasts until the others know of its stop. */
const takesTurn = () => passes(turn, { method: 'PUT', headers: { ...login, 'if-none-match': '*' } })

/** Asks twice, because the previous turn may have ended after the first answer. */
const mayStop = async () => await passes('/safe-to-stop') && await takesTurn() && await passes('/safe-to-stop')

/** Only a name without addresses shows that no pod stays. A resolver that fails shows nothing. */
const somePodStays = () => lookup(service).then(() => true, ({ code }) => code !== 'ENOTFOUND')

setTimeout(() => fail(`The node stops after ${seconds} s, although a group may lose its majority. Check the other pods`), 1_000 * Number(seconds))

// A wait protects nothing if this node does not serve, or if all pods stop.
for (let usefulAt = performance.now(); performance.now() - usefulAt < USELESS_MS;) {
  await sleep(1_000) // also at first, because Services need a moment to take this pod out
  if (await mayStop()) break
  if (await passes('/ready') && await somePodStays()) usefulAt = performance.now()
}
process.exit(0)
