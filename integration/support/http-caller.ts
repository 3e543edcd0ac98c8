import { once } from 'node:events'
import { connect } from 'node:net'

export interface Init { method?: string, body?: string | Uint8Array | object, headers?: Record<string, string>, token?: string, at?: number }
export interface ServerSentEvent { event?: string, id?: string, data: Record<string, unknown> }

/** Sends requests to the gateways of a test. */
export class HttpCaller {
  /** @param urls - base URL of each gateway. `at` in a request is an index into this list */
  constructor (private readonly urls: () => readonly string[], private readonly secret: string) {}

  async call (path: string, { method = 'GET', body, headers = {}, token = this.secret, at = 0 }: Init = {}): Promise<Response> {
    const plain = body === undefined || typeof body === 'string' || body instanceof Uint8Array
    return await fetch(`${this.urls()[at] ?? ''}${path}`, {
      method,
      body: plain ? body as string : JSON.stringify(body),
      headers: { ...(token === '' ? {} : { authorization: `Bearer ${token}` }), ...headers },
      signal: AbortSignal.timeout(90_000)
    })
  }

  async status (path: string, init?: Init): Promise<number> { return (await this.call(path, init)).status }

  /** Returns the response of a request that succeeds. */
  async json (path: string, init?: Init): Promise<Record<string, unknown>> {
    const response = await this.call(path, init)
    const result = await response.json() as Record<string, unknown>
    if (!response.ok) throw new Error(`${response.status}: ${JSON.stringify(result)}`)
    return result
  }

  async events (path: string, init?: Init): Promise<Events> {
    const response = await this.call(path, init)
    if (response.status !== 200 || response.body === null) throw new Error(`${response.status}: ${await response.text()}`)
    return new Events(response.body.pipeThrough(new TextDecoderStream()).getReader())
  }

  /** Sends bytes as they are, and resolves with everything that the server answers until it closes the connection. */
  async raw (text: string): Promise<string> {
    const socket = connect(Number(new URL(this.urls()[0] ?? '').port), '127.0.0.1')
    let answer = ''
    socket.on('data', data => { answer += data.toString() })
    socket.on('error', () => { /* the server may reset the connection */ })
    socket.write(text)
    await once(socket, 'close')
    return answer
  }
}

/** Reads server-sent events one after the other. */
export class Events {
  private text = ''
  constructor (private readonly reader: ReadableStreamDefaultReader<string>) {}

  /** Returns undefined at the end of the stream. */
  async next (): Promise<ServerSentEvent | undefined> {
    while (!this.text.includes('\n\n')) {
      const { done, value } = await this.reader.read()
      if (done) return undefined
      this.text += value
    }
    const end = this.text.indexOf('\n\n')
    // A comment, which keeps a quiet connection open.
    if (this.text.startsWith(':')) {
      this.text = this.text.slice(end + 2)
      return await this.next()
    }
    const lines = this.text.slice(0, end).split('\n')
    const fields = Object.fromEntries(lines.map(line => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 2)]))
    this.text = this.text.slice(end + 2)
    return { ...fields, data: JSON.parse(fields['data'] ?? '{}') as Record<string, unknown> }
  }

  async close (): Promise<void> { await this.reader.cancel() }
}
