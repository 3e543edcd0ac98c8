import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'
import { root } from './old-version.js'

/** Returns the declaration file of each entry point of a built checkout, by the name that programs import. */
export function entryPoints (checkout: string): Map<string, string> {
  const { exports } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { exports: Record<string, { types?: string }> }
  return new Map(Object.entries(exports).flatMap(([path, { types }]) => types === undefined ? [] : [[`raftmesh${path.slice(1)}`, join(checkout, types)]]))
}

export function createProgram (paths: Iterable<string>): ts.Program {
  const options = { strict: true, target: ts.ScriptTarget.ES2024, module: ts.ModuleKind.NodeNext, lib: ['lib.es2024.d.ts', 'lib.esnext.disposable.d.ts'] }
  const host = ts.createCompilerHost(options)
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone
  return ts.createProgram([...paths], { ...options, types: ['node'], typeRoots: [join(root, 'node_modules/@types')] }, host)
}

export function resolveAlias (checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return (symbol.flags & ts.SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol)
}

/** Returns whether a node belongs to Node, the language or another package. */
export const isExternal = (node: ts.Node): boolean => node.getSourceFile().fileName.includes('/node_modules/')

/** Returns whether programs can use an export at run time. That is not so for a class that `export type` exports. */
export function isValueExport (checker: ts.TypeChecker, exported: ts.Symbol): boolean {
  return (resolveAlias(checker, exported).flags & ts.SymbolFlags.Value) !== 0 &&
    exported.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration) !== true
}

/**
 * Returns the declarations of all entry points of a built checkout as one file without comments. Each entry point is a `declare module`
 * block. Internal types that a public signature mentions become `any`, because programs cannot name them.
 */
export function printDeclarations (checkout: string): string {
  const files = entryPoints(checkout)
  const program = createProgram(files.values())
  const checker = program.getTypeChecker()
  const entries = [...files].map(([name, path]) => {
    const file = program.getSourceFile(path)
    const module = file === undefined ? undefined : checker.getSymbolAtLocation(file)
    if (module === undefined) throw new Error(`Cannot read ${path}: run "npm run build" in ${checkout}`)
    return { name, exports: checker.getExportsOfModule(module).sort((a, b) => a.name < b.name ? -1 : 1) }
  })
  const printer = new DeclarationPrinter(checker, entries.flatMap(({ exports }) => exports))
  const modules = entries.map(({ name, exports }) => `declare module '${name}' {\n${printer.printModule(name, exports).replace(/^/mg, '  ')}\n}\n`)
  return modules.join('\n')
}

class DeclarationPrinter {
  /** Exported name of each public declaration. */
  readonly #names = new Map<ts.Symbol, string>()
  /** Entry point in which a public declaration was printed. */
  readonly #homes = new Map<ts.Symbol, string>()
  /** Imports and internal types of the entry point that is being printed, by the name that they declare. */
  readonly #preamble = new Map<string, string>()
  readonly #printer = ts.createPrinter({ removeComments: true, newLine: ts.NewLineKind.LineFeed })
  #entry = ''

  constructor (private readonly checker: ts.TypeChecker, exports: readonly ts.Symbol[]) {
    for (const exported of exports) {
      const symbol = resolveAlias(checker, exported)
      if (!this.#names.has(symbol) || exported.name === symbol.name) this.#names.set(symbol, exported.name)
    }
  }

  printModule (entry: string, exports: readonly ts.Symbol[]): string {
    this.#entry = entry
    this.#preamble.clear()
    const declarations = exports.flatMap(exported => this.#printExport(exported))
    // With an export statement in the block, only declarations that say so are exported.
    return [...[...this.#preamble.values()].sort(), 'export {};', ...declarations].join('\n').replaceAll('    ', '  ')
  }

  #printExport (exported: ts.Symbol): string[] {
    const symbol = resolveAlias(this.checker, exported)
    const name = this.#nameOf(symbol)
    const isTypeOnlyClass = (symbol.flags & ts.SymbolFlags.Class) !== 0 && !isValueExport(this.checker, exported)
    const exportStatement = `export ${isTypeOnlyClass ? 'type ' : ''}{ ${name === exported.name ? name : `${name} as ${exported.name}`} };`
    if (name !== exported.name || this.#homes.has(symbol)) return [exportStatement]
    this.#homes.set(symbol, this.#entry)
    const texts = (symbol.declarations ?? []).map(declaration => this.#print(declaration, isTypeOnlyClass))
    return isTypeOnlyClass ? [...texts, exportStatement] : texts.map(text => `export ${text}`)
  }

  #print (declaration: ts.Declaration, omitConstructor: boolean): string {
    const rewrite: ts.TransformerFactory<ts.Node> = context => {
      const visit = (node: ts.Node): ts.Node | undefined => {
        if (isPrivate(node) || (omitConstructor && ts.isConstructorDeclaration(node))) return undefined
        const symbol = ts.isIdentifier(node) ? this.checker.getSymbolAtLocation(node) : undefined
        return symbol === undefined ? ts.visitEachChild(node, visit, context) : ts.factory.createIdentifier(this.#refer(symbol))
      }
      return node => ts.visitEachChild(node, visit, context)
    }
    const [rewritten = declaration] = ts.transform<ts.Node>(declaration, [rewrite]).transformed
    const text = this.#printer.printNode(ts.EmitHint.Unspecified, rewritten, declaration.getSourceFile())
    return ts.isVariableDeclaration(declaration) ? `const ${text};` : text.replace(/^(export )?(declare )?/, '')
  }

  /** Returns the name by which the report refers to a symbol, and adds what that name needs to the preamble. */
  #refer (used: ts.Symbol): string {
    const symbol = resolveAlias(this.checker, used)
    const [declaration] = symbol.declarations ?? []
    const [specifier] = used.declarations ?? []
    if (declaration === undefined) return used.name
    if (this.#names.has(symbol)) return this.#nameOf(symbol)
    if (isExternal(declaration) && specifier !== undefined && ts.isImportSpecifier(specifier)) {
      const from = specifier.parent.parent.parent.moduleSpecifier.getText()
      this.#preamble.set(used.name, `import type { ${specifier.getText().replace(/^type /, '')} } from ${from};`)
    } else if (!isExternal(declaration) && (symbol.flags & ts.SymbolFlags.ModuleMember) !== 0 && !ts.isParameter(declaration) && !ts.isBindingElement(declaration)) {
      const parameters = ts.getEffectiveTypeParameterDeclarations(declaration as ts.DeclarationWithTypeParameters).map(({ name }) => `${name.text} = any`)
      const isType = (symbol.flags & ts.SymbolFlags.Type) !== 0
      this.#preamble.set(used.name, isType ? `type ${used.name}${parameters.length === 0 ? '' : `<${parameters.join(', ')}>`} = any;` : `const ${used.name}: any;`)
    }
    return used.name
  }

  #nameOf (symbol: ts.Symbol): string {
    const name = this.#names.get(symbol) ?? symbol.name
    const home = this.#homes.get(symbol)
    if (home !== undefined && home !== this.#entry) this.#preamble.set(name, `import { ${name} } from '${home}';`)
    return name
  }
}

function isPrivate (node: ts.Node): boolean {
  if (!ts.isClassElement(node) && !ts.isParameter(node)) return false
  return (node.name !== undefined && ts.isPrivateIdentifier(node.name)) ||
    (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0
}
