import { fileURLToPath } from 'node:url'
import ts from 'typescript'

export const root = fileURLToPath(new URL('../..', import.meta.url))

/** The strictest type settings that a program can have. */
export const strictest = { exactOptionalPropertyTypes: true, noUncheckedIndexedAccess: true }

/** Entry points whose types `public-types.test.ts` checks. */
export const checkedEntries = [`${root}src/index.ts`, `${root}src/testing/index.ts`]

/** Creates a TypeScript program that uses the package through `src/index.ts`, like its users. `settings` extend those of tsconfig.json. */
export function program (files: Readonly<Record<string, string>>, settings: object = {}): ts.Program {
  const { config } = ts.readConfigFile(`${root}tsconfig.json`, path => ts.sys.readFile(path)) as { config: { compilerOptions: object } }
  const { options } = ts.convertCompilerOptionsFromJson({
    ...config.compilerOptions, noUnusedLocals: false, noUnusedParameters: false, sourceMap: false, declaration: false, ...settings,
    paths: { 'raftmesh': [`${root}src/index.ts`], 'raftmesh/*': [`${root}src/*/index.ts`, `${root}src/addons/*/index.ts`] }
  }, root)
  const host = ts.createCompilerHost(options)
  const { getSourceFile, fileExists, readFile } = host
  host.fileExists = path => Object.hasOwn(files, path) || fileExists(path)
  host.directoryExists = path => ts.sys.directoryExists(path) || Object.keys(files).some(file => file.startsWith(`${path}/`))
  host.readFile = path => files[path] ?? readFile(path)
  host.getSourceFile = (path, version, ...rest) => Object.hasOwn(files, path) ? ts.createSourceFile(path, files[path] ?? '', version) : getSourceFile(path, version, ...rest)
  return ts.createProgram([...checkedEntries, ...Object.keys(files)], options, host)
}
