/**
 * Leaves out the methods that a whole program never names, and what only they need. Bundlers keep each class whole, because they can't know
 * who else calls it; nobody else calls the dashboard.
 *
 * Types are not known here, so a name counts for all methods that have it. It counts when code that stays reads a property of that name, or
 * has it as a string or as the key of a table, since `doc[kind]` may get it from there. Names that are put together from pieces are
 * not seen.
 */
import { isForOutside } from './names.ts'
import { edited, isFunction, parsed, propertyOf, textOf, walk } from './syntax.ts'
import type { Edit, Node } from './syntax.ts'

/** What the language and the browser call by themselves. */
const calledFromOutside = 'constructor toString toJSON valueOf then next return throw handleEvent'.split(' ')

/** `outside` are the names that the browser knows. */
export function shaken(code: string, outside: ReadonlySet<string>): string {
  // Properties are written with a dot before them, variables without.
  const named = new Set(calledFromOutside.map((name) => `.${name}`))
  const waiting = new Map<string, Node[]>()
  const reached: Node[] = []
  const name = (one: string): void => {
    named.add(one)
    reached.push(...(waiting.get(one) ?? []))
    waiting.delete(one)
  }
  const keepIfNamed = (one: string | undefined, node: Node): void => {
    if (one === undefined || named.has(one)) reached.push(node)
    else waiting.set(one, [...(waiting.get(one) ?? []), node])
  }
  /** An object that a function returns is as good as an instance of a class, unless it is for the browser. */
  const returned = new Set<Node>()
  const bare: Node[] = []
  for (const statement of parsed('whole.js', code).body) keepIfNamed(declaredBy(statement), statement)
  for (const part of reached) {
    walk(part, (node, parent) => {
      if (node.type === 'ReturnStatement' && node.argument?.type === 'ObjectExpression') returned.add(node.argument)
      const property = propertyOf(node)?.name
      const isOfReturned = node.type === 'Property' && returned.has(parent) && isFunction(node.value)
      const isMethod = node.type === 'MethodDefinition' || (isOfReturned && !isForOutside(property ?? '', outside))
      if (isMethod && property !== undefined && node !== part) {
        keepIfNamed(`.${property}`, node)
        return false
      }
      if (node.type === 'PropertyDefinition') {
        if (property !== undefined && node.value === null) bare.push(node)
      } else if (property !== undefined) name(`.${property}`)
      if (node.type === 'Identifier' && propertyOf(parent) !== node) name(node.name)
      const text = textOf(node)
      if (text !== undefined) name(`.${text}`)
      return true
    })
  }
  // A field that is declared without a value reads as undefined without its declaration, too.
  const gone = [...[...waiting.values()].flat(), ...bare]
  const without = ({ start, end }: Node): Edit => ({ start, end: code[end] === ',' ? end + 1 : end, text: '' })
  return edited(code, gone.map(without))
}

/** The function or class that a statement declares, if it does nothing else. */
function declaredBy(statement: Node): string | undefined {
  if (statement.type === 'FunctionDeclaration') return statement.id?.name
  if (statement.type === 'ClassDeclaration') return isInert(statement) ? statement.id?.name : undefined
  if (statement.type !== 'VariableDeclaration') return undefined
  const [only, other] = statement.declarations
  if (other !== undefined || only?.id.type !== 'Identifier' || only.init === null) return undefined
  return isFunction(only.init) || isInert(only.init) ? only.id.name : undefined
}

/** Whether this is a class that runs no code when it is declared. */
function isInert(node: Node): boolean {
  if (node.type !== 'ClassDeclaration' && node.type !== 'ClassExpression') return false
  return node.body.body.every((one) => one.type === 'MethodDefinition' || ('static' in one && !one.static))
}
