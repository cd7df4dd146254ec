/** Takes the signatures, doc comments and public members of a symbol from the compiler's syntax tree. */
import * as ast from 'typescript/ast'
import { SymbolFlags } from 'typescript/sync'
import type { Checker, Symbol as CompilerSymbol } from 'typescript/sync'
import type { ApiSymbol, Declaration, Member } from './model.ts'

const kinds = [
  [SymbolFlags.Function, 'function'],
  [SymbolFlags.Class, 'class'],
  [SymbolFlags.BlockScopedVariable, 'constant'],
  [SymbolFlags.Interface | SymbolFlags.TypeAlias, 'type'],
] as const

const kindOf = (symbol: CompilerSymbol): ApiSymbol['kind'] | undefined =>
  kinds.find(([flags]) => (symbol.flags & flags) !== 0)?.[1]

export function describeSymbol(checker: Checker, symbol: CompilerSymbol): ApiSymbol {
  const kind = kindOf(symbol)
  if (kind === undefined) throw new Error(`the export ${symbol.name} is not a function, class, constant or type`)
  const describe = (node: ast.Node): Declaration => ({
    signature: signatureOf(node),
    comment: commentText(node.jsDoc?.at(-1)?.getText() ?? ''),
    uses: symbolsIn(checker, node).flatMap(({ id }) => (id === symbol.id ? [] : [id])),
  })
  const describeMember = (node: ast.Node): Member => ({
    ...describe(node),
    name: memberName(node),
    isProperty: !('parameters' in node && node.parameters !== undefined) || ast.isGetAccessorDeclaration(node),
  })
  const nodes = statementsOf(symbol)
  const members = nodes.flatMap(publicMembers).map(describeMember)
  return { id: symbol.id, name: symbol.name, kind, declarations: nodes.map(describe), members }
}

/** The symbols that the declarations of a symbol and of its public members name. */
export function usedBy(checker: Checker, symbol: CompilerSymbol): CompilerSymbol[] {
  const nodes = statementsOf(symbol)
  return [...nodes, ...nodes.flatMap(publicMembers)].flatMap((node) => symbolsIn(checker, node))
}

/** The symbols that a class or an interface inherits from, or that a type alias is made of. */
export function partsOf(checker: Checker, symbol: CompilerSymbol): CompilerSymbol[] {
  return statementsOf(symbol).flatMap((node) => symbolsIn(checker, node))
}

/** Follows imports and exports to the symbol that was declared. */
export function original(checker: Checker, symbol: CompilerSymbol): CompilerSymbol {
  return (symbol.flags & SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol)
}

/** The text of the first doc comment in `source`, without its stars. */
export function commentText(source: string): string {
  const [, text = ''] = /\/\*\*(.*?)\*\//s.exec(source) ?? []
  return text.replaceAll(/\n *\* ?/g, '\n').trim()
}

function statementsOf(symbol: CompilerSymbol): ast.Node[] {
  const nodes = symbol.declarations.flatMap((handle) => handle.resolve() ?? [])
  // The comment of a constant belongs to the statement around its declaration.
  return nodes.map((node) => (ast.isVariableDeclaration(node) ? node.parent.parent : node))
}

function membersOf(node: ast.Node): ast.NodeArray<ast.Node> | undefined {
  return ast.isClassDeclaration(node) || ast.isInterfaceDeclaration(node) ? node.members : undefined
}

function publicMembers(node: ast.Node): ast.Node[] {
  return Array.from(membersOf(node) ?? []).filter((member) => !/^(?:private |protected |#)/.test(member.getText()))
}

function memberName(node: ast.Node): string {
  if (ast.isConstructorDeclaration(node)) return 'constructor'
  if (ast.isIndexSignatureDeclaration(node)) return '[index]'
  return (node as { readonly name?: ast.Node }).name?.getText() ?? '(call)'
}

/** A signature ends before the brace that opens the members. */
function endOfSignature(node: ast.Node): number {
  const members = membersOf(node)
  return members === undefined ? node.end : members.pos - 1
}

/** Nearly every property is `readonly`, and nearly every optional one may be undefined, so the signature leaves both out. */
function signatureOf(node: ast.Node): string {
  const text = node.getSourceFile().text.slice(node.getStart(), endOfSignature(node))
  return (ast.isSourceFile(node.parent) ? text : text.replaceAll('\n  ', '\n'))
    .replace(/^(?:export )?(?:declare )?/, '')
    .replaceAll(/import\('\.[^']*'\)\./g, '')
    .replace(/[;\s]+$/, '')
    .replaceAll(/\breadonly (?=[\w$]+\??:)/g, '')
    .replaceAll(/^( *[\w$]+\?: .*) \| undefined$/gm, '$1')
}

/** The package's own symbols that the signature of a declaration names. */
function symbolsIn(checker: Checker, declaration: ast.Node): CompilerSymbol[] {
  const end = endOfSignature(declaration)
  const names: ast.Node[] = []
  const visit = (node: ast.Node): void => {
    if (node.pos >= end) return
    if (ast.isIdentifier(node)) names.push(node)
    node.forEachChild(visit)
  }
  visit(declaration)
  const symbols = checker.getSymbolAtLocation(names).flatMap((one) => (one === undefined ? [] : original(checker, one)))
  return [...new Set(symbols)].filter((symbol) => symbol.declarations.length > 0 && kindOf(symbol) !== undefined)
}
