/** Reading code as a tree, and changing its text. */
import { parseSync } from 'rolldown/utils'
import type { ESTree } from 'rolldown/utils'

export type Node = ESTree.Node

/** Text that takes the place of `[start, end)`. */
export interface Edit {
  readonly start: number
  readonly end: number
  readonly text: string
}

/** The ending of `path` tells the language. Throws for code that is wrong. */
export function parsed(path: string, code: string): ESTree.Program {
  const { program, errors } = parseSync(path, code, { sourceType: 'module', preserveParens: false })
  if (errors[0] !== undefined) throw new Error(`${path}: ${errors[0].message}`)
  return program
}

/** Visits `node` and all below it, parents first. If `visit` returns false, what is below that node is left out. */
export function walk(node: Node, visit: (node: Node, parent: Node) => boolean | void, parent: Node = node): void {
  if (visit(node, parent) === false) return
  for (const key in node) {
    const value = (node as unknown as Record<string, unknown>)[key]
    if (Array.isArray(value)) {
      for (const one of value) if (isNode(one)) walk(one, visit, node)
    } else if (isNode(value)) walk(value, visit, node)
  }
}

const isNode = (value: unknown): value is Node => typeof value === 'object' && value !== null && 'type' in value

/** Edits must not overlap. */
export function edited(code: string, edits: readonly Edit[]): string {
  let [result, at] = ['', 0]
  for (const { start, end, text } of edits.toSorted((a, b) => a.start - b.start)) {
    result += code.slice(at, start) + text
    at = end
  }
  return result + code.slice(at)
}

/** The name of a property, where it is written as a word: `a.name`, `{ name: a }`, or a member of a class. */
export function propertyOf(node: Node): (Node & { readonly name: string }) | undefined {
  if (!('computed' in node) || node.computed) return undefined
  const word = 'property' in node ? node.property : 'key' in node ? node.key : node.id
  return word.type === 'Identifier' ? word : undefined
}

/** The text of a string that is known as a whole. */
export function textOf(node: Node): string | undefined {
  if (node.type === 'Literal') return typeof node.value === 'string' ? node.value : undefined
  return node.type === 'TemplateElement' ? node.value.raw : undefined
}

export const isFunction = ({ type }: Node): boolean =>
  type === 'FunctionExpression' || type === 'ArrowFunctionExpression'
