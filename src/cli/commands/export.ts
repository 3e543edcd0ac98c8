import { ProtocolVersionError } from '../../errors.js'
import { isStandardOutput, writeNewFile } from '../new-file.js'
import { printPieces, textField, toJson } from '../output.js'
import { reach } from '../shared-options.js'
import { withClient } from '../with-client.js'
import type { Command, Handler } from '../command.js'
import type { Page, Row } from '../../recipes/key-value.js'

/** The largest page that a scan allows. Each page is read at one revision. */
const PAGE_ROWS = 10_000

/** Writes keys, values and ttls as the lines of JSON that `import` reads, to a new file or to standard output. */
export const exportData: Handler = async (client, { positionals: [, path = ''], ...parsed }, { signal, output, json }) => {
  const prefix = parsed.text('prefix')
  let hasTtls = true
  const scan = async (after?: Uint8Array): Promise<Page> => {
    try {
      return await client.scan({ prefix, after, limit: PAGE_ROWS, ttls: hasTtls, signal })
    } catch (error) {
      if (!hasTtls || !(error instanceof ProtocolVersionError)) throw error
      hasTtls = false
      return await scan(after)
    }
  }
  const first = await scan()
  let page = first
  let exported = 0
  let leased = 0
  const pages = async function * (end: string): AsyncGenerator<Buffer> {
    while (true) {
      exported += page.rows.length
      leased += page.rows.filter(({ lease }) => lease !== 0).length
      if (page.rows.length > 0) yield Buffer.from(page.rows.map(lineOf).join('\n') + end)
      if (page.next === undefined) return
      output.err(json ? toJson({ written: exported }) : `${exported} keys`)
      page = await scan(page.next)
    }
  }
  const isOutput = isStandardOutput(path)
  if (!isOutput) await writeNewFile(path, 'export', pages('\n'))
  // A reader such as `head` may have enough. The output itself fails the command for any other reason.
  else if (!await printPieces(output, pages(''))) return 0

  const [firstRevision, revision] = [first.revision, page.revision]
  const when = firstRevision === revision ? `as of revision ${revision}` : `between revisions ${firstRevision} and ${revision}`
  const report = isOutput ? output.err : output.out
  report(json ? toJson({ exported, leased, firstRevision, revision }) : `exported ${exported} keys of ${client.namespace} ${when}`)
  if (!hasTtls) {
    const warning = 'A member is too old to report ttls, so the export lacks them. Upgrade the members, and export again'
    output.err(json ? toJson({ warning }) : warning)
  }
  if (json) return 0
  if (firstRevision !== revision) output.err('The namespace changed during the export. For a copy as of one revision, use raftmesh backup')
  if (leased > 0) output.err(`${leased} of the keys have a lease. An import stores them without one, so they do not expire`)
  return 0
}

function lineOf ({ key, value, ttl }: Row): string {
  // With its unit, because an import refuses a number that may mean seconds or a date.
  return toJson({ ...textField('key', key), ...textField('value', value), ttl: ttl === undefined ? undefined : `${ttl}ms` })
}

export const exportCommands = {
  export: {
    positionals: ['NS', 'FILE'],
    summary: 'write keys and values to a new file, as the lines of JSON that import reads (FILE - is standard output)',
    options: { prefix: { type: 'string', value: 'PREFIX', help: 'only keys that start with this' }, ...reach },
    run: withClient(exportData)
  }
} as const satisfies Record<string, Command>
