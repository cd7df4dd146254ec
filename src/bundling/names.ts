/**
 * Which properties may have shorter names. A name has to stay if the browser knows it, or if it is in data: in JSON, in the answer of a
 * node, in a value that is shown. Whatever is in doubt stays.
 */
import { readFileSync, readdirSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { edited, isFunction, parsed, propertyOf, textOf, walk } from './syntax.ts'
import type { Edit, Node } from './syntax.ts'

const numberedPrefix = '$private'

/**
 * Numbers the private members of each class of a module, so that all classes have the same few names, which compress well. Of a class and
 * those that extend it, only the first is numbered: they share their objects. The names in `quoted` stay.
 */
export function withNumberedPrivates(path: string, code: string, quoted: ReadonlySet<string>): string {
  const edits: Edit[] = []
  walk(parsed(path, code), (node) => {
    if ((node.type === 'ClassDeclaration' || node.type === 'ClassExpression') && node.superClass === null)
      edits.push(...numbered(node.body, quoted))
  })
  return edited(code, edits)
}

/** What any source in these folders reads as `object['name']`. The compiler lets other modules get at private members in this way. */
export function quotedNames(folders: readonly string[]): Set<string> {
  const paths = folders.flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).flatMap((path) =>
      /\.tsx?$/.test(path) ? join(folder, path) : [],
    ),
  )
  return new Set(paths.flatMap((path) => readFileSync(path, 'utf8').match(/(?<=\[')\w+(?='\])/g) ?? []))
}

/** A name that is also used of something else than `this` stays: that may be another object of the class. */
function numbered(body: Node & { readonly type: 'ClassBody' }, quoted: ReadonlySet<string>): Edit[] {
  const isPrivate = (one: Node): boolean => 'accessibility' in one && one.accessibility === 'private'
  const names = new Set(body.body.filter(isPrivate).flatMap((one) => propertyOf(one)?.name ?? []))
  for (const name of names) if (name === 'constructor' || quoted.has(name)) names.delete(name)
  const places: Node[] = [...body.body]
  const ofThis = new Set<Node>()
  walk(body, (node, parent) => {
    const isMethod = parent.type === 'MethodDefinition' && body.body.includes(parent)
    const hasOwnThis = /^(?:Function|Class)(?:Expression|Declaration)$/.test(node.type) && !isMethod
    if (hasOwnThis) walk(node, (inner) => void names.delete(propertyOf(inner)?.name ?? ''))
    if (node.type === 'VariableDeclarator' && node.init?.type === 'ThisExpression') ofThis.add(node.id)
    names.delete(textOf(node) ?? '')
    if (node.type !== 'MemberExpression' && parent.type !== 'ObjectPattern') return
    const isOwn = node.type === 'MemberExpression' ? node.object.type === 'ThisExpression' : ofThis.has(parent)
    if (isOwn) places.push(node)
    else names.delete(propertyOf(node)?.name ?? '')
  })
  const order = [...names]
  return places.flatMap((place) => {
    const word = propertyOf(place)
    if (word === undefined || !names.has(word.name)) return []
    const rest = place.type === 'Property' && place.shorthand ? `: ${word.name}` : ''
    return { start: word.start, end: word.end, text: `${numberedPrefix}${order.indexOf(word.name)}${rest}` }
  })
}

/** Preact makes the name of an event from that of its handler. */
export const isForOutside = (name: string, outside: ReadonlySet<string>): boolean =>
  outside.has(name) || /^on[A-Z]/.test(name)

/**
 * The properties of a whole program that are its own business. Data can't be called and is not `this`, so those are the names that are only
 * called or read from `this`; and all that are not in `open`, the part of the program that may exchange something by name.
 */
export function innerNames(code: string, open: string, outside: ReadonlySet<string>): string[] {
  const [read, perhapsData] = [new Set<string>(), new Set<string>()]
  const [texts, inOpen] = [new Set<string | undefined>(), new Set<string | undefined>()]
  walk(parsed('open.js', open), (node) => void inOpen.add(propertyOf(node)?.name))
  walk(parsed('whole.js', code), (node, parent) => {
    texts.add(textOf(node))
    const name = propertyOf(node)?.name
    if (name === undefined) return
    // A key that is never read by its name belongs to a table, into which data may point.
    if (node.type !== 'Property' || parent.type === 'ObjectPattern') read.add(name)
    if (mayBeData(node, parent) && inOpen.has(name) && !name.startsWith(numberedPrefix)) perhapsData.add(name)
  })
  return [...read].filter((name) => !isForOutside(name, outside) && !texts.has(name) && !perhapsData.has(name))
}

function mayBeData(node: Node, parent: Node): boolean {
  if (node.type === 'MemberExpression')
    return node.object.type !== 'ThisExpression' && !(parent.type === 'CallExpression' && parent.callee === node)
  return node.type === 'Property' && (parent.type === 'ObjectPattern' || !isFunction(node.value))
}

/** Every word in the compiler's declarations of the language and of browsers that may be a property. */
export function platformNames(): Set<string> {
  const compiler = createRequire(import.meta.resolve('typescript/package.json'))
  const folder = join(
    dirname(compiler.resolve(`@typescript/typescript-${process.platform}-${process.arch}/package.json`)),
    'lib',
  )
  const files = readdirSync(folder).filter((name) => /^lib\.(?:dom|es).*\.d\.ts$/.test(name))
  const text = files.map((name) => readFileSync(join(folder, name), 'utf8')).join('\n')
  const member = /(?:^ *|[{;] )(?:(?:declare|var|function|readonly|static|get|set) )*(\w+)\??[(:<]/gm
  return new Set(Array.from(text.matchAll(member), ([, name = '']) => name))
}
