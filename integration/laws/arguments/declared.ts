/** Reads the parameters of all public calls from the snapshot of the API, so that a new call or option is tested too. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { root } from '../../../test/compatibility/old-version.js'
import { checkout } from '../../support/mesh/checkout.js'
import type TypeScript from 'typescript'

/** One form that a value may have. `named` is a type whose inside is not drawn, such as `Duration`, `AbortSignal` or `Logger`. */
export type Form =
  | { readonly kind: 'any' | 'string' | 'number' | 'boolean' | 'function' }
  | { readonly kind: 'literal', readonly value: string | number }
  | { readonly kind: 'named', readonly name: string }
  | { readonly kind: 'array', readonly item: readonly Form[] }
  | { readonly kind: 'object', readonly fields: readonly Field[] }

/** A parameter, or a property of an object. */
export interface Field { readonly name: string, readonly isOptional: boolean, readonly forms: readonly Form[] }

export interface Call {
  /** The interface, class or entry point that has the method. */
  readonly type: string
  readonly method: string
  readonly parameters: readonly Field[]
  /** Equal for a method and those that inherit it. */
  readonly declaration: unknown
}

// Not imported, because the bundle of this program would contain the compiler.
const ts = createRequire(join(root, 'package.json'))('typescript') as typeof TypeScript

/** Aliases that the compiler would dissolve into their members. */
const ALIASES = /export type (Duration|Size) = .*/g
/** Objects that raftmesh has made, or that describe data, and whose fields are no options. */
const DATA = ['StoredBackup', 'MigrationReport', 'StandardSchema']

/** Returns the declarations, with a stub for each type of another package. Reading those packages would take seconds. */
function readSource (): string {
  const text = readFileSync(join(checkout === '' ? root : checkout, 'api/types.d.ts'), 'utf8')
  const stub = (name: string): string => `interface ${name}<A = any> { readonly named${name}: () => A }`
  return text.replace(ALIASES, (_, name: string) => `export ${stub(name)}`)
    .replace(/import (?:type )?\{ (\w+) \} from '(?!raftmesh).*/g, (_, name: string) => stub(name)) + stub('AbortSignal')
}

/** The methods of an iterator belong to the language. */
const isPublic = ({ name }: TypeScript.Symbol): boolean => /^(?!(next|return|throw)$)[a-z]/.test(name)

/** Returns each exported function and method that has parameters. A constructor is a method such as `new KeyRing` of its entry point. */
export function readCalls (): Call[] {
  const options = { strict: true, lib: ['lib.es2018.d.ts'], types: [] }
  const host = ts.createCompilerHost(options)
  const [source, readFile] = [readSource(), host.readFile.bind(host)]
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone
  host.readFile = file => file === 'api.d.ts' ? source : readFile(file)
  const checker = ts.createProgram(['api.d.ts'], options, host).getTypeChecker()

  const fieldOf = (symbol: TypeScript.Symbol): Field => {
    const declaration = symbol.valueDeclaration
    const isOptional = (symbol.flags & ts.SymbolFlags.Optional) !== 0 ||
      (declaration !== undefined && ts.isParameter(declaration) && checker.isOptionalParameter(declaration))
    // A parameter that is destructured has a number as its name.
    return { name: symbol.name.replace(/^__\d+$/, 'options'), isOptional, forms: formsOf(checker.getTypeOfSymbol(symbol)) }
  }
  const formsOf = (given: TypeScript.Type): Form[] => {
    const type = checker.getBaseConstraintOfType(given) ?? given
    if (type.isUnion()) return type.types.flatMap(formsOf)
    const is = (flags: TypeScript.TypeFlags): boolean => (type.flags & flags) !== 0
    if (is(ts.TypeFlags.Undefined | ts.TypeFlags.Null | ts.TypeFlags.Never)) return []
    if (type.isStringLiteral() || type.isNumberLiteral()) return [{ kind: 'literal', value: type.value }]
    if (is(ts.TypeFlags.StringLike)) return [{ kind: 'string' }]
    if (is(ts.TypeFlags.NumberLike)) return [{ kind: 'number' }]
    if (is(ts.TypeFlags.BooleanLike)) return [{ kind: 'boolean' }]
    if (!is(ts.TypeFlags.Object | ts.TypeFlags.Intersection)) return [{ kind: 'any' }]
    if (type.getCallSignatures().length > 0) return [{ kind: 'function' }]
    if (checker.isArrayType(type)) return [{ kind: 'array', item: formsOf(checker.getTypeArguments(type as TypeScript.TypeReference)[0]) }]
    const name = (type.aliasSymbol ?? type.getSymbol())?.name ?? ''
    const properties = type.getProperties()
    const hasMethods = properties.some(each => checker.getTypeOfSymbol(each).getCallSignatures().length > 0)
    if (type.getStringIndexType() !== undefined) return [{ kind: 'named', name: 'Record' }]
    if (hasMethods || DATA.includes(name)) return [{ kind: 'named', name }]
    return [{ kind: 'object', fields: properties.filter(each => !each.name.startsWith('__')).map(fieldOf) }]
  }
  const callsOf = (type: string, method: string, signatures: readonly TypeScript.Signature[]): Call[] => {
    return signatures.slice(0, 1).filter(({ parameters }) => parameters.length > 0)
      .map(({ parameters, declaration }) => ({ type, method, parameters: parameters.map(fieldOf), declaration }))
  }

  const entries = new Map<TypeScript.Symbol, string>()
  for (const module of checker.getAmbientModules()) {
    for (const each of checker.getExportsOfModule(module)) {
      entries.getOrInsert((each.flags & ts.SymbolFlags.Alias) === 0 ? each : checker.getAliasedSymbol(each), module.name.slice(1, -1))
    }
  }
  return [...entries].filter(([{ name }]) => !/(Error|Options|Init)$/.test(name)).flatMap(([symbol, entry]) => {
    const value = checker.getTypeOfSymbol(symbol)
    const hasMethods = (symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) !== 0
    const methods = hasMethods ? checker.getDeclaredTypeOfSymbol(symbol).getProperties().filter(isPublic) : []
    return [
      ...callsOf(entry, symbol.name, value.getCallSignatures()),
      ...callsOf(entry, `new ${symbol.name}`, value.getConstructSignatures()),
      ...methods.flatMap(method => callsOf(symbol.name, method.name, checker.getTypeOfSymbol(method).getCallSignatures()))
    ]
  })
}
