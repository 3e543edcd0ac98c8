import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { program, root } from './program.js'

const page = readFileSync(`${root}docs/reference/options.md`, 'utf8')

/** The options types, with the title of their section on the page. */
const sections = {
  CreateNodeOptions: 'createNode(options)',
  JoinOptions: 'node.join(namespace, options)',
  ClientOptions: 'node.client(namespace, options)',
  PoolOptions: 'node.pool(name, options)',
  ShutdownOptions: 'node.shutdown(options)',
  HttpServerOptions: 'serveHttp(node, options)',
  ScanOptions: 'Reads',
  WatchOptions: 'Watches',
  MirrorOptions: 'Mirrors',
  QueueLimits: 'Queues',
  RunOptions: 'Cron jobs'
}

describe('the reference of options', () => {
  const whole = program({})
  const checker = whole.getTypeChecker()
  const module = checker.getSymbolAtLocation(whole.getSourceFile(`${root}src/index.ts`)!)!
  const exported = new Map(checker.getExportsOfModule(module).map(symbol => [symbol.name, symbol]))

  it.each(Object.entries(sections))('lists every option of %s', (type, title) => {
    const section = page.split(/^## /m).find(part => part.replaceAll('`', '').startsWith(title)) ?? ''
    const listed = [...section.matchAll(/^\| ((?:`\w+`(?:, )?)+) \|/mg)].flatMap(([, names = '']) => names.match(/\w+/g) ?? [])
    const options = checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(exported.get(type)!)).map(({ name }) => name)
    expect(options.length).toBeGreaterThan(0)
    expect(listed).toEqual(expect.arrayContaining(options))
  })
})
