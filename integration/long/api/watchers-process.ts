import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

/**
 * Opens many watches over HTTP, and prints how many events all of them have got. Plain sockets, because a thousand `fetch` requests would cost
 * more than the node that serves them.
 */
const [port = '', count = '', prefix = ''] = process.argv.slice(2)
let events = 0
for (let i = 0; i < Number(count); i++) {
  await new Promise<void>((resolve, reject) => {
    const socket = connect(Number(port), '127.0.0.1')
    socket.on('error', reject)
    socket.on('data', data => {
      const text = data.toString('latin1')
      if (text.includes('event: ready')) resolve()
      events += text.split('event: change').length - 1
    })
    socket.write(`GET /v1/watch?prefix=${prefix} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
  })
}
process.stdout.write('open\n')
for (let last = -1; ; await sleep(100)) {
  if (events !== last) process.stdout.write(`${events}\n`)
  last = events
}
