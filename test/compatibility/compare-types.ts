import { join } from 'node:path'
import ts from 'typescript'
import { createProgram, isExternal, isPrivate, isValueExport, resolveAlias } from './declarations.js'
import { root } from './old-version.js'

/**
 * Who makes the values of a type. An `input` comes from the program, and must not get stricter. An `output` comes from raftmesh, and must
 * not promise less. `unknown` is for a type as such, of which only nothing may disappear.
 */
type Direction = 'input' | 'output' | 'unknown'

const OPPOSITE = { input: 'output', output: 'input', unknown: 'unknown' } as const

/** Returns the changes between two results of `printDeclarations` that can break a program. Additions are not among them. */
export function compareDeclarations (before: string, after: string): string[] {
  return compareManyDeclarations([[before, after]]).flat()
}

/** Does {@link compareDeclarations} for many pairs. They share one program, because loading the types of Node takes a second. */
export function compareManyDeclarations (pairs: ReadonlyArray<readonly [before: string, after: string]>): string[][] {
  const program = createProgram([], Object.fromEntries(pairs.flat().map((text, i) => {
    return [join(root, `version-${i}.d.ts`).replaceAll('\\', '/'), text.replace(/(module|from) 'raftmesh/g, `$1 '${i}:raftmesh`)]
  })))
  const checker = program.getTypeChecker()
  // A name that does not resolve has the type `any`, which would hide every change.
  const errors = program.getRootFileNames().flatMap(name => program.getSemanticDiagnostics(program.getSourceFile(name)))
  if (errors.length > 0) throw new Error(`The declarations do not compile:\n${errors.map(error => ts.flattenDiagnosticMessageText(error.messageText, '\n')).join('\n')}`)
  const exportsOf = (version: number): Map<string, ts.Symbol> => new Map(checker.getAmbientModules().flatMap(module => {
    const [owner, entry] = module.name.slice(1, -1).split(':')
    return owner === String(version) ? checker.getExportsOfModule(module).map(symbol => [`${symbol.name} of ${entry}`, symbol] as const) : []
  }))
  return pairs.map((_, i) => new TypeComparison(checker).compareExports(exportsOf(2 * i), exportsOf(2 * i + 1)))
}

/**
 * Compares types member by member. The compiler's own assignability does not fit: it allows the removal of an option or a parameter, and
 * refuses a new method of a handle that programs pass back to raftmesh.
 */
class TypeComparison {
  /** Declarations of the types with methods that raftmesh returns. Programs do not implement those, so they may get new members. */
  readonly #handles = new Set<ts.Node>()
  readonly #results = new Map<ts.Type, Map<ts.Type, Partial<Record<Direction, string[]>>>>()

  constructor (private readonly checker: ts.TypeChecker) {}

  compareExports (before: ReadonlyMap<string, ts.Symbol>, after: ReadonlyMap<string, ts.Symbol>): string[] {
    const { checker } = this
    const valueOf = (symbol: ts.Symbol): ts.Type => checker.getTypeOfSymbol(resolveAlias(checker, symbol))
    const seen = new Set<ts.Type>()
    for (const symbol of [...before.values(), ...after.values()]) if (isValueExport(checker, symbol)) this.#findHandles(valueOf(symbol), seen)
    const breaks = [...before].flatMap(([name, old]) => {
      const next = after.get(name)
      if (next === undefined) return [`export ${name} was removed`]
      const found: string[] = []
      if (isValueExport(checker, old)) {
        if (!isValueExport(checker, next)) return [`export ${name} is no longer a value`]
        found.push(...this.#compare(valueOf(old), valueOf(next), 'output', old.name))
      }
      if ((resolveAlias(checker, old).flags & ts.SymbolFlags.Type) !== 0) {
        if ((resolveAlias(checker, next).flags & ts.SymbolFlags.Type) === 0) return [`export ${name} is no longer a type`]
        found.push(...this.#compare(checker.getDeclaredTypeOfSymbol(old), checker.getDeclaredTypeOfSymbol(next), 'unknown', old.name))
      }
      return found
    })
    return [...new Set(breaks)].sort()
  }

  #findHandles (type: ts.Type, seen: Set<ts.Type>): void {
    if (seen.has(type)) return
    seen.add(type)
    const reached = type.isUnion() ? [...type.types] : [...this.#typeArguments(type)]
    if (isStructure(type) && !isExternalType(type)) {
      reached.push(...[...type.getCallSignatures(), ...type.getConstructSignatures()].map(signature => signature.getReturnType()))
      for (const property of type.getProperties()) {
        const [declaration] = property.declarations ?? []
        if (declaration !== undefined && isExternal(declaration)) continue
        const propertyType = this.checker.getTypeOfSymbol(property)
        if (declaration !== undefined && propertyType.getCallSignatures().length > 0) this.#handles.add(declaration.parent)
        reached.push(propertyType)
      }
    }
    for (const each of reached) this.#findHandles(each, seen)
  }

  #compare (old: ts.Type, next: ts.Type, direction: Direction, path: string): string[] {
    if (old === next || (old.flags & ts.TypeFlags.Any) !== 0) return []
    if (isUnknown(old) && variantsOf(next).some(each => each.isTypeParameter() && isUnknown(each.getDefault()))) return []
    const name = ownName(old)
    // Only a type with a name can contain itself. Its changes are reported under that name, and so only once.
    if (name === undefined) return this.#compareUnions(old, next, direction, path)
    const ofOld = this.#results.get(old) ?? new Map<ts.Type, Partial<Record<Direction, string[]>>>()
    const known = ofOld.get(next) ?? {}
    this.#results.set(old, ofOld.set(next, known))
    if (known[direction] !== undefined) return known[direction]
    known[direction] = []
    // If another type has taken its place, the change belongs to that place.
    const isReplaced = ownName(next) !== name && (old.isUnion() || !isStructure(next))
    const breaks = [...new Set(this.#compareUnions(old, next, direction, isReplaced ? path : name))]
    known[direction] = isReplaced ? undefined : breaks
    return breaks
  }

  #compareUnions (old: ts.Type, next: ts.Type, direction: Direction, path: string): string[] {
    if (!old.isUnion() && !next.isUnion()) return this.#compareSingle(old, next, direction, path)
    const [olds, nexts] = [variantsOf(old), variantsOf(next)]
    const breaks = olds.flatMap(variant => {
      if (direction !== 'input' && kindOf(variant) === 'nothing') return []
      const candidates = nexts.filter(each => kindOf(each) === kindOf(variant) || kindOf(each) === 'anything')
      const results = candidates.map(candidate => this.#compare(variant, candidate, direction, path))
      if (results.some(result => result.length === 0)) return []
      const isSameObject = kindOf(variant) === 'object' && olds.filter(each => kindOf(each) === 'object').length === 1
      return isSameObject && results[0] !== undefined ? results[0] : [`${path} no longer includes ${this.checker.typeToString(variant)}`]
    })
    if (direction !== 'output' || olds.some(variant => kindOf(variant) === 'anything')) return breaks
    // One more state or kind of event is an addition. A kind of value that programs never had to expect is not.
    const unexpected = nexts.filter(variant => !olds.some(each => kindOf(each) === kindOf(variant)))
    return [...breaks, ...unexpected.map(variant => `${path} can now be ${this.checker.typeToString(variant)}`)]
  }

  #compareSingle (old: ts.Type, next: ts.Type, direction: Direction, path: string): string[] {
    const { checker } = this
    const changed = (): string[] => [`${path} changed from ${checker.typeToString(old)} to ${checker.typeToString(next)}`]
    if ((old.flags & ts.TypeFlags.Instantiable) !== 0 && old.flags === next.flags) {
      const [oldLimit, nextLimit] = [old, next].map(type => checker.getBaseConstraintOfType(type) ?? checker.getUnknownType()) as [ts.Type, ts.Type]
      return old.isTypeParameter() ? this.#compare(oldLimit, nextLimit, 'unknown', path) : []
    }
    if (!isStructure(old) || !isStructure(next)) {
      if (direction !== 'input' && (old.flags & ts.TypeFlags.Void) !== 0) return []
      return (direction === 'output' ? checker.isTypeAssignableTo(next, old) : checker.isTypeAssignableTo(old, next)) ? [] : changed()
    }
    if (!isExternalType(old) && !isExternalType(next)) return this.#compareStructures(old, next, direction, path)

    const [oldArguments, nextArguments] = [this.#typeArguments(old), this.#typeArguments(next)]
    const isSameGeneric = old.symbol === next.symbol && oldArguments.length === nextArguments.length
    if (isSameGeneric || (checker.isArrayType(old) && checker.isArrayType(next))) {
      const isStricter = !isSameGeneric && (direction === 'output' ? next : direction === 'input' ? old : undefined)?.symbol.name === 'ReadonlyArray'
      return isStricter ? changed() : oldArguments.flatMap((argument, i) => this.#compare(argument, nextArguments[i] ?? argument, direction, path))
    }
    const fits = (direction !== 'input' && checker.isTypeAssignableTo(next, old)) || (direction !== 'output' && checker.isTypeAssignableTo(old, next))
    return fits ? [] : changed()
  }

  #compareStructures (old: ts.Type, next: ts.Type, direction: Direction, path: string): string[] {
    const [olds, nexts] = [publicProperties(old), publicProperties(next)]
    const breaks = [...olds].flatMap(([name, property]) => {
      const successor = nexts.get(name)
      if (successor === undefined) return [`${path}.${name} was removed`]
      return this.#compareProperties(property, successor, this.#isOfHandle(property) ? 'output' : direction, `${path}.${name}`)
    })
    for (const [name, property] of nexts) {
      if (direction === 'input' && !olds.has(name) && !isOptional(property) && !this.#isOfHandle(property)) breaks.push(`${path}.${name} is now required`)
    }
    for (const { keyType, type } of this.checker.getIndexInfosOfType(old)) {
      const successor = this.checker.getIndexInfosOfType(next).find(index => index.keyType === keyType)
      breaks.push(...successor === undefined ? [`${path}[] was removed`] : this.#compare(type, successor.type, direction, `${path}[]`))
    }
    return [
      ...breaks,
      ...this.#compareOverloads(old.getCallSignatures(), next.getCallSignatures(), direction, path),
      ...this.#compareOverloads(old.getConstructSignatures(), next.getConstructSignatures(), direction, `new ${path}`)
    ]
  }

  #compareProperties (old: ts.Symbol, next: ts.Symbol, direction: Direction, path: string): string[] {
    // Members of other packages do not change with this one. Their type arguments are exports, and are compared as such.
    if (old.declarations?.[0] !== undefined && old.declarations[0] === next.declarations?.[0]) return []
    if (direction === 'input' && isOptional(old) && !isOptional(next)) return [`${path} is now required`]
    if (direction === 'output' && !isOptional(old) && isOptional(next)) return [`${path} can now be missing`]
    if (direction === 'input' && !isReadonly(old) && isReadonly(next)) return [`${path} is now read-only`]
    return this.#compare(this.checker.getTypeOfSymbol(old), this.checker.getTypeOfSymbol(next), direction, path)
  }

  #compareOverloads (olds: readonly ts.Signature[], nexts: readonly ts.Signature[], direction: Direction, path: string): string[] {
    return olds.flatMap(old => {
      const results = nexts.map(next => this.#compareSignatures(old, next, direction, path)).sort((a, b) => a.length - b.length)
      return results[0] ?? [`${path} can no longer be called`]
    })
  }

  #compareSignatures (old: ts.Signature, next: ts.Signature, direction: Direction, path: string): string[] {
    const isRequired = (parameter: ts.Symbol | undefined): boolean => {
      const declaration = parameter?.valueDeclaration
      return declaration !== undefined && ts.isParameter(declaration) && !this.checker.isOptionalParameter(declaration) && !ts.isRestParameter(declaration)
    }
    const breaks = Array.from({ length: Math.max(old.parameters.length, next.parameters.length) }, (_, i) => {
      const [before, after] = [old.parameters[i], next.parameters[i]]
      const name = `${path}(${(before ?? after)?.name.replace(/^__\d+$/, 'options')})`
      if (after === undefined) return [`${name} was removed`]
      if (direction === 'output' && isRequired(after) && !isRequired(before)) return [`${name} is now required`]
      if (before === undefined) return []
      return this.#compare(this.checker.getTypeOfSymbol(before), this.checker.getTypeOfSymbol(after), OPPOSITE[direction], name)
    })
    return [...breaks.flat(), ...this.#compare(old.getReturnType(), next.getReturnType(), direction, `${path}()`)]
  }

  #isOfHandle (property: ts.Symbol): boolean { return property.declarations?.some(({ parent }) => this.#handles.has(parent)) === true }

  #typeArguments (type: ts.Type): readonly ts.Type[] {
    const isReference = (type.flags & ts.TypeFlags.Object) !== 0 && ((type as ts.ObjectType).objectFlags & ts.ObjectFlags.Reference) !== 0
    if (!isReference) return []
    const reference = type as ts.TypeReference
    // The compiler adds `this` as a last argument.
    return this.checker.getTypeArguments(reference).slice(0, reference.target.typeParameters?.length ?? 0)
  }
}

const variantsOf = (type: ts.Type): readonly ts.Type[] => type.isUnion() ? type.types : [type]
const isStructure = (type: ts.Type): boolean => (type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) !== 0
const isOptional = (property: ts.Symbol): boolean => (property.flags & ts.SymbolFlags.Optional) !== 0

function isReadonly ({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some(declaration => (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Readonly) !== 0)
}

/** Returns whether a type is a tuple, or a class or an interface of another package. Only its type arguments can change. */
function isExternalType (type: ts.Type): boolean {
  const symbol = type.getSymbol()
  if (symbol === undefined) return !type.isIntersection()
  return (symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) !== 0 && symbol.declarations?.some(isExternal) === true
}

/** Returns the name of a class, interface or type alias of the package. */
function ownName (type: ts.Type): string | undefined {
  const symbol = type.aliasSymbol ?? type.getSymbol()
  const isNamed = symbol !== undefined && (symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias)) !== 0
  return isNamed && symbol.declarations?.some(isExternal) !== true ? symbol.name : undefined
}

function publicProperties (type: ts.Type): Map<string, ts.Symbol> {
  const properties = type.getProperties().filter(({ declarations }) => declarations?.some(isPrivate) !== true)
  return new Map(properties.map(property => [property.name.replace(/^__@(\w+)@\d+$/, '[Symbol.$1]'), property]))
}

const KINDS = [
  ['anything', ts.TypeFlags.Any | ts.TypeFlags.Unknown], ['nothing', ts.TypeFlags.VoidLike], ['null', ts.TypeFlags.Null], ['string', ts.TypeFlags.StringLike],
  ['number', ts.TypeFlags.NumberLike], ['bigint', ts.TypeFlags.BigIntLike], ['boolean', ts.TypeFlags.BooleanLike]
] as const

const kindOf = (type: ts.Type): string => KINDS.find(([, flags]) => (type.flags & flags) !== 0)?.[0] ?? 'object'

/** A new type parameter with this default changes nothing for programs that do not name it. */
function isUnknown (type: ts.Type | undefined): boolean { return type !== undefined && (type.flags & ts.TypeFlags.Unknown) !== 0 }
