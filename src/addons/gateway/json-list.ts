import { RaftMeshError } from '../../errors.js'
import { json, Reply } from './reply.js'
import type { NamespaceCall } from './endpoint.js'
import type { Client } from '../../api/api.js'

/** A part of a list. `fields` of the last page become further fields of the response. */
export interface ListPage { readonly items: readonly unknown[], readonly more: boolean, readonly fields?: object }

/**
 * Responds with `{ [name]: [...items], ...fields }` for a list of any length. A page is read only when the client has taken the one before.
 * An error in the first page becomes the status. A later one breaks the connection.
 */
export async function jsonList (
  { share, signal, context }: NamespaceCall, name: string, read: (client: Client) => AsyncGenerator<ListPage, void>
): Promise<Reply> {
  // The client of the call may be closed when the handler returns.
  const shared = await share()
  const pages = read(shared.client)
  let closing: Promise<unknown> | undefined
  const close = async (): Promise<void> => { await (closing ??= pages.return().finally(() => { shared.release() })) }
  const next = async (): Promise<ListPage> => {
    let page: ListPage | undefined
    try {
      return page = (await pages.next()).value ?? { items: [], more: false }
    } finally {
      if (page?.more !== true) await close()
    }
  }
  let first: ListPage | undefined = await next()
  if (!first.more) return json({ [name]: first.items, ...first.fields })

  let comma = ''
  const encode = ({ items, more, fields = {} }: ListPage, start = ''): Uint8Array => {
    // A space for a page without items, because an empty chunk would end the response.
    const text = items.length === 0 ? ' ' : comma + JSON.stringify(items).slice(1, -1)
    if (items.length > 0) comma = ','
    const rest = JSON.stringify(fields).slice(1)
    return Buffer.from(start + text + (more ? '' : rest === '}' ? ']}' : `],${rest}`))
  }
  const body = new ReadableStream<Uint8Array>({
    start: controller => {
      controller.enqueue(encode(first as ListPage, `{${JSON.stringify(name)}:[`))
      first = undefined
    },
    pull: async controller => {
      const page = await next().catch((error: unknown) => {
        if (!signal.aborted && !(error instanceof RaftMeshError)) context.report(error)
        throw error
      })
      controller.enqueue(encode(page))
      if (!page.more) controller.close()
    },
    cancel: close
  }, { highWaterMark: 0 })
  return new Reply(200, { 'content-type': 'application/json' }, body, 'loaded')
}
