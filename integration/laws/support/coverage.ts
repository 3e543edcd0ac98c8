/** Finds the public methods and options that the sources of the laws do not name. */
import { globSync } from 'node:fs'
import { join, relative } from 'node:path'
import ts from 'typescript'
import { createProgram, isExternal, resolveAlias } from '../../../test/compatibility/declarations.js'
import { root } from '../../../test/compatibility/old-version.js'

const FOLDER = join(root, 'integration/laws')
/** This subject passes wrong values to every call. That checks no result, so it does not count. */
const ONLY_REFUSALS = 'arguments'

interface Method {
  /** Such as `Queue.push`. */
  readonly name: string
  readonly options: Set<string>
}

/** The methods and the fields that the sources of one subject use. */
interface Named {
  readonly methods: Set<ts.Node>
  readonly fields: Set<string>
}

/** Returns each method that no subject calls, as `Queue.push`, and each option that no subject which calls it names, as `Queue.push(delay)`. */
export function findGaps (): string[] {
  const files = globSync('**/*.ts', { cwd: FOLDER }).map(file => join(FOLDER, file)).filter(file => subjectOf(file) !== ONLY_REFUSALS)
  const entry = join(root, 'src/index.ts')
  const program = createProgram([entry, ...files])
  const checker = program.getTypeChecker()
  const sourceOf = (file: string): ts.SourceFile => program.getSourceFile(file) as ts.SourceFile
  const subjects = [...Map.groupBy(files, subjectOf).values()].map(own => readNamed(checker, own.map(sourceOf)))
  const handles = checker.getExportsOfModule(checker.getSymbolAtLocation(sourceOf(entry)) as ts.Symbol)
    .filter(({ name }) => name === 'Cluster' || name === 'Client').map(symbol => checker.getDeclaredTypeOfSymbol(resolveAlias(checker, symbol)))
  const gaps = [...readMethods(checker, handles)].flatMap(([declaration, { name, options }]) => {
    const callers = subjects.filter(({ methods }) => methods.has(declaration))
    if (callers.length === 0) return [name]
    return [...options].filter(option => !callers.some(({ fields }) => fields.has(option))).map(option => `${name}(${option})`)
  })
  return [...new Set(gaps)].sort()
}

function subjectOf (file: string): string { return relative(FOLDER, file).split(/[/\\.]|-process/)[0] }

function readNamed (checker: ts.TypeChecker, files: readonly ts.SourceFile[]): Named {
  const named: Named = { methods: new Set(), fields: new Set() }
  const visit = (node: ts.Node): void => {
    if (ts.isPropertyAccessExpression(node)) for (const each of checker.getSymbolAtLocation(node.name)?.declarations ?? []) named.methods.add(each)
    if (ts.isObjectLiteralExpression(node)) for (const { name } of node.properties) named.fields.add(name?.getText() ?? '')
    node.forEachChild(visit)
  }
  for (const file of files) visit(file)
  return named
}

/** Returns the methods of these types, and of all objects that they give to a program: as fields, as results, or as arguments of callbacks. */
function readMethods (checker: ts.TypeChecker, roots: readonly ts.Type[]): Map<ts.Node, Method> {
  const methods = new Map<ts.Node, Method>()
  const seen = new Set<ts.Node>()
  const signaturesOf = (type: ts.Type): readonly ts.Signature[] => partsOf(checker, type).flatMap(part => part.getCallSignatures())
  const parametersOf = ({ parameters }: ts.Signature): ts.Type[] => parameters.map(parameter => checker.getTypeOfSymbol(parameter))

  const readGiven = (given: ts.Type): void => {
    for (const [{ name }, declaration, type] of fieldsOf(checker, given)) {
      if (seen.has(declaration)) continue
      seen.add(declaration)
      const options = new Set<string>()
      if (signaturesOf(type).length > 0) methods.set(declaration, { name: `${ownerOf(declaration)}.${name}`, options })
      for (const signature of signaturesOf(type)) {
        for (const parameter of parametersOf(signature)) readTaken(parameter, options)
        readGiven(signature.getReturnType())
      }
      readGiven(type)
    }
  }
  const readTaken = (taken: ts.Type, options: Set<string>): void => {
    for (const argument of signaturesOf(taken).flatMap(parametersOf)) readGiven(argument)
    const fields = fieldsOf(checker, taken)
    // An object with required methods, such as a lease or a schema, is an argument, and its fields are no options.
    if (fields.some(([{ flags }, , type]) => (flags & ts.SymbolFlags.Optional) === 0 && signaturesOf(type).length > 0)) return
    for (const [{ name }, , type] of fields) {
      if (options.has(name)) continue
      options.add(name)
      readTaken(type, options)
    }
  }
  for (const type of roots) readGiven(type)
  return methods
}

/** Returns the members of a union, and what promises, arrays and iterables contain. */
function partsOf (checker: ts.TypeChecker, type: ts.Type): ts.Type[] {
  if (type.isUnionOrIntersection()) return type.types.flatMap(part => partsOf(checker, part))
  if ((type.flags & ts.TypeFlags.Object) === 0) return []
  const isContainer = /^(Promise|(Readonly)?Array|(Async)?(Iterable|Generator)\w*)$/.test(type.getSymbol()?.name ?? '')
  return isContainer ? checker.getTypeArguments(type as ts.TypeReference).flatMap(part => partsOf(checker, part)) : [type]
}

/** Returns the public fields and methods that raftmesh declares for a type. Names that are symbols, or begin with a sign, are left out. */
function fieldsOf (checker: ts.TypeChecker, type: ts.Type): Array<[ts.Symbol, ts.Declaration, ts.Type]> {
  return partsOf(checker, type).flatMap(part => part.getProperties()).flatMap(field => {
    const [declaration] = field.declarations ?? []
    if (declaration === undefined || isExternal(declaration) || !/^[a-z]/.test(field.name)) return []
    const isHidden = (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0
    return isHidden ? [] : [[field, declaration, checker.getTypeOfSymbol(field)]]
  })
}

function ownerOf (declaration: ts.Node): string {
  const owner = ts.findAncestor(declaration, node => ts.isInterfaceDeclaration(node) || ts.isClassDeclaration(node) || ts.isTypeAliasDeclaration(node))
  return (owner as ts.DeclarationStatement | undefined)?.name?.text ?? ''
}
