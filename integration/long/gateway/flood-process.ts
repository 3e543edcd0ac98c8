// Writes keys over many connections until it is killed, and repeats a refused request at once. Arguments: URL, connections, tokens.
import { Agent, request } from 'node:http'

const [url, connections, ...tokens] = process.argv.slice(2)
const agent = new Agent({ keepAlive: true, maxFreeSockets: Number(connections) })
const answers: Record<number, number> = {}

function put (token: string, onAnswer?: () => void): void {
  request(url, { method: 'PUT', agent, headers: { authorization: `Bearer ${token}` } }, response => {
    const { statusCode = 0 } = response
    answers[statusCode] = (answers[statusCode] ?? 0) + 1
    response.resume().on('end', () => {
      put(token)
      onAnswer?.()
    })
  }).end('x'.repeat(100))
}

process.on('message', () => { process.send?.(answers) })
// In steps, so that the server's backlog of connections does not overflow.
for (let open = 0; open < Number(connections); open += 200) {
  await Promise.all(Array.from({ length: 200 }, async (_, i) => { await new Promise<void>(resolve => { put(tokens[i % tokens.length], resolve) }) }))
}
process.send?.(answers)
