import ts from 'typescript'
import { describe, expect, it } from 'vitest'
import { checkedEntries, program, root } from './program.js'

/** Internal types that users only pass on, and never need to name: the datastore of a node, and the context of recipes. */
const opaque = new Set(['OrderedDatastore', 'RecipeContext'])

const whole = program({})
const checker = whole.getTypeChecker()
const target = (symbol: ts.Symbol): ts.Symbol => (symbol.flags & ts.SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol)
const isOurs = (symbol: ts.Symbol): boolean => symbol.declarations?.some(declaration => declaration.getSourceFile().fileName.startsWith(`${root}src/`)) === true

function exportedSymbols (): Set<ts.Symbol> {
  return new Set(checkedEntries.flatMap(path => {
    const index = whole.getSourceFile(path)
    const module = index === undefined ? undefined : checker.getSymbolAtLocation(index)
    if (module === undefined) throw new Error(`${path} exports nothing`)
    return checker.getExportsOfModule(module).map(target)
  }))
}

/** Calls `visit` for each node of the declarations that a user of the package can see. */
function visitPublic (exported: Iterable<ts.Symbol>, visit: (node: ts.Node) => void): void {
  const look = (node: ts.Node): void => {
    if (ts.isBlock(node) || ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')) return
    // The declarations lack the implementation of an overloaded function.
    if (ts.isFunctionDeclaration(node) && checker.isImplementationOfOverload(node) === true) return
    if (ts.canHaveModifiers(node) && ts.getCombinedModifierFlags(node as unknown as ts.Declaration) & (ts.ModifierFlags.Private | ts.ModifierFlags.Protected)) return
    if ('name' in node && ts.isPrivateIdentifier(node.name as ts.Node)) return
    visit(node)
    ts.forEachChild(node, look)
  }
  for (const symbol of exported) if (isOurs(symbol)) for (const declaration of symbol.declarations ?? []) look(declaration)
}

function referredTo (node: ts.Node): ts.Symbol | undefined {
  const name = ts.isTypeReferenceNode(node) ? node.typeName : ts.isExpressionWithTypeArguments(node) ? node.expression : undefined
  const symbol = name === undefined ? undefined : checker.getSymbolAtLocation(name)
  return symbol === undefined ? undefined : target(symbol)
}

/** Returns the types that the exported declarations mention but no entry point exports, so that users could not name them. */
function hiddenTypes (): string[] {
  const exported = exportedSymbols()
  const found = new Set<string>()
  visitPublic(exported, node => {
    const symbol = referredTo(node)
    if (symbol !== undefined && isOurs(symbol) && (symbol.flags & ts.SymbolFlags.TypeParameter) === 0 && !exported.has(symbol) && !opaque.has(symbol.name)) found.add(symbol.name)
  })
  return [...found].sort()
}

/**
 * Types that create optional properties which refuse `undefined`. `Complete` and `Changes` accept it, and so does the `AbortOptions` of
 * src/base/async.
 */
const exact = new Set(['Required', 'Partial', 'AbortOptions'])

/** This type refuses `undefined` intentionally, also at run time, because it would silently remove a condition of a transaction. */
const exactOnPurpose = 'Condition'

/** Returns the optional properties that a program with `exactOptionalPropertyTypes` cannot set to undefined. */
function exactOptions (): string[] {
  const found: string[] = []
  visitPublic([...exportedSymbols()].filter(({ name }) => name !== exactOnPurpose), node => {
    const symbol = referredTo(node)
    const refuses = (ts.isPropertySignature(node) || ts.isPropertyDeclaration(node)) && node.questionToken !== undefined && node.type !== undefined && !acceptsUndefined(node.type)
    if (refuses || (symbol !== undefined && !isOurs(symbol) && exact.has(symbol.name))) found.push(`${node.getSourceFile().fileName.slice(root.length)}: ${node.getText()}`)
  })
  return found
}

function acceptsUndefined (node: ts.TypeNode): boolean {
  const type = checker.getTypeFromTypeNode(node)
  return (type.isUnion() ? type.types : [type]).some(({ flags }) => (flags & (ts.TypeFlags.Undefined | ts.TypeFlags.Any | ts.TypeFlags.Unknown)) !== 0)
}

describe('the types of the package', () => {
  it('are all exported, so that users can name every type in a signature', () => {
    expect(hiddenTypes()).toEqual([])
  })

  it('accept undefined for every optional property', () => {
    expect(exactOptions()).toEqual([])
  })
})
