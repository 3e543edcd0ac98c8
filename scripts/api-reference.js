// @ts-check
// Writes the API reference from the doc comments: `node scripts/api-reference.js DIRECTORY`. It replaces the contents of the directory.
import { basename, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Application, Converter, DeclarationReflection, PackageJsonReader, ReflectionKind, TSConfigReader } from 'typedoc'

// Entry points are globs, in which a backslash is an escape.
const root = fileURLToPath(new URL('..', import.meta.url)).replaceAll(sep, '/')
const [directory] = process.argv.slice(2)
if (directory === undefined) throw new Error('Name the directory for the reference, or use "npm run docs:api"')

const FOLDERS = [
  'addons/express-rate-limit', 'addons/express-session',
  'addons/gateway', 'addons/keyv', 'addons/nestjs', 'addons/node-cron', 'addons/socket-io', 'spawn', 'testing'
]
/** The names under which programs import the entry points, by the names that TypeDoc derives from their files. */
const MODULES = new Map([
  ['index', 'raftmesh'],
  ...FOLDERS.map(name => /** @type {const} */ ([name, `raftmesh/${basename(name).replace('socket-io', 'socket.io')}`]))
])

/** @type {import('typedoc').TypeDocOptions & import('typedoc-plugin-markdown').PluginOptions} */
const options = {
  name: 'API reference',
  entryPoints: ['src/index.ts', ...FOLDERS.map(name => `src/${name}/index.ts`)].map(path => root + path),
  tsconfig: `${root}tsconfig.package.json`,
  plugin: ['typedoc-plugin-markdown'],
  out: resolve(directory),
  readme: 'none',
  logLevel: 'Warn',
  // The build checks the types.
  skipErrorChecking: true,
  // Without paths and line numbers, the reference changes only when the API does.
  disableSources: true,
  excludeExternals: true,
  excludeInternal: true,
  excludePrivate: true,
  excludeProtected: true,
  // test/docs/public-types.test.ts checks this, and knows the exceptions.
  validation: { notExported: false },
  sort: ['kind', 'alphabetical'],
  groupOrder: ['Functions', 'Variables', 'Interfaces', 'Classes', 'Type Aliases', '*'],
  // GitHub numbers repeated headings in another way than TypeDoc does, so links get anchors of their own.
  useHTMLAnchors: true,
  anchorPrefix: 'api-',
  router: 'module',
  flattenOutputFiles: true,
  hidePageHeader: true,
  useCodeBlocks: true,
  expandObjects: true,
  expandParameters: true,
  interfacePropertiesFormat: 'table',
  classPropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table',
  typeDeclarationFormat: 'table',
  propertyMembersFormat: 'table',
  parametersFormat: 'table',
  tableColumnSettings: { hideModifiers: true, hideOverrides: true, hideInherited: true, hideSources: true }
}

const app = await Application.bootstrapWithPlugins(options, [new PackageJsonReader(), new TSConfigReader()])

app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
  for (const module of project.children ?? []) module.name = MODULES.get(module.name) ?? module.name
  // A destructured parameter has no name. In this package, it always holds options.
  for (const parameter of project.getReflectionsByKind(ReflectionKind.Parameter)) {
    if (parameter.name === '__namedParameters') parameter.name = 'options'
  }
})

// A member is described once, in the type that declares it. Otherwise each kind of handle would repeat all methods for keys.
app.converter.on(Converter.EVENT_RESOLVE_END, ({ project }) => {
  for (const member of project.getReflectionsByKind(ReflectionKind.SomeMember | ReflectionKind.Constructor)) {
    if (!(member instanceof DeclarationReflection)) continue
    // Programs catch errors, and do not create them.
    const createsError = member.parent?.name.endsWith('Error') === true && (member.flags.isStatic || member.kindOf(ReflectionKind.Constructor))
    if (member.inheritedFrom !== undefined || createsError) project.removeReflection(member)
  }
}, 1_000)

// `raftmesh/spawn` exports hundreds of types and classes of `raftmesh` again. Its module comment says so.
app.converter.on(Converter.EVENT_RESOLVE_END, ({ project }) => {
  for (const reference of project.getReflectionsByKind(ReflectionKind.Reference)) {
    if (reference.parent?.name === 'raftmesh/spawn') project.removeReflection(reference)
  }
}, 1_000)

const project = await app.convert()
if (project === undefined) throw new Error('TypeDoc could not read the sources: see its messages above')
app.validate(project)
await app.generateOutputs(project)
if (app.logger.hasErrors() || app.logger.hasWarnings()) process.exitCode = 1
