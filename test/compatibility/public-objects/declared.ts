/** Reads from the declarations of a checkout which objects are public, and which members they have. */
import ts from 'typescript'
import { createProgram, entryPoints, isExternal, isValueExport, resolveAlias } from '../declarations.js'

export interface Parameter { readonly kind: 'namespace' | 'string' | 'number' | 'function' | 'object', readonly isOptional: boolean }

export interface DeclaredType {
  readonly functions: Record<string, Parameter[]>
  readonly fields: string[]
  /** The types that this one extends. An object of this type stands for them too. */
  readonly bases: string[]
}

/** Exported classes and interfaces by their names. An entry point, such as `raftmesh/spawn`, is a type whose members are its functions. */
export type Declared = Record<string, DeclaredType>

export function readDeclared (checkout: string): Declared {
  const files = entryPoints(checkout)
  const program = createProgram(files.values())
  const checker = program.getTypeChecker()
  const declared: Declared = {}
  for (const [entry, path] of files) {
    const module = checker.getSymbolAtLocation(program.getSourceFile(path) as ts.SourceFile) as ts.Symbol
    const exports = checker.getExportsOfModule(module)
    declared[entry] = { ...membersOf(checker, exports.filter(exported => isValueExport(checker, exported))), bases: [] }
    for (const exported of exports) {
      const symbol = resolveAlias(checker, exported)
      if ((symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) === 0) continue
      const type = checker.getDeclaredTypeOfSymbol(symbol)
      // Without members of other packages, such as `addEventListener`, and without those whose names are symbols.
      const own = type.getProperties().filter(({ name, declarations }) => !name.startsWith('__') && declarations?.every(isPublic) === true)
      declared[symbol.name] = { ...membersOf(checker, own), bases: basesOf(checker, type) }
    }
  }
  return declared
}

function isPublic (declaration: ts.Declaration): boolean {
  const isHidden = (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0
  return !isExternal(declaration) && !isHidden && ts.getNameOfDeclaration(declaration)?.kind !== ts.SyntaxKind.PrivateIdentifier
}

function membersOf (checker: ts.TypeChecker, members: readonly ts.Symbol[]): Omit<DeclaredType, 'bases'> {
  const found: Omit<DeclaredType, 'bases'> = { functions: {}, fields: [] }
  for (const member of members) {
    const [signature] = checker.getTypeOfSymbol(resolveAlias(checker, member)).getNonNullableType().getCallSignatures()
    if (signature === undefined) found.fields.push(member.name)
    else found.functions[member.name] = signature.parameters.map(parameter => parameterOf(checker, parameter))
  }
  return found
}

function parameterOf (checker: ts.TypeChecker, parameter: ts.Symbol): Parameter {
  const type = checker.getTypeOfSymbol(parameter).getNonNullableType()
  const isOptional = checker.isOptionalParameter(parameter.valueDeclaration as ts.ParameterDeclaration)
  if (parameter.name === 'namespace') return { kind: 'namespace', isOptional }
  if (type.getCallSignatures().length > 0) return { kind: 'function', isOptional }
  if ((type.flags & ts.TypeFlags.Object) !== 0) return { kind: 'object', isOptional }
  if (checker.isTypeAssignableTo(checker.getStringType(), type)) return { kind: 'string', isOptional }
  return { kind: checker.isTypeAssignableTo(checker.getNumberType(), type) ? 'number' : 'object', isOptional }
}

function basesOf (checker: ts.TypeChecker, type: ts.Type): string[] {
  const bases = (type.getSymbol()?.declarations ?? []).filter(ts.isInterfaceDeclaration)
    .flatMap(({ heritageClauses }) => heritageClauses?.flatMap(({ types }) => types) ?? []).map(node => checker.getTypeAtLocation(node))
  return bases.flatMap(base => [base.getSymbol()?.name ?? '', ...basesOf(checker, base)])
}
