/**
 * Converts HTML forms and query strings to the input of a service call: `a=1&a=2&address[city]=Bern` becomes `{ a:
 * ['1', '2'], address: { city: 'Bern' } }`. Strings are coerced where the endpoint's JSON Schema expects a number,
 * boolean or array. A string that can't be coerced is kept, so that validation reports it with its path.
 *
 * The result is JSON, into which the JSON of a field is copied unchanged. So the app reads its numbers like those of a body.
 */
import { booleanOf, isJson } from '../codecs/texts.ts'
import type { JsonSchema } from '../definition/describe.ts'
import { resolveReference } from '../definition/shape.ts'
import { invalid } from './errors.ts'

/** A name and a text, decoded. */
export type Field = readonly [name: string, value: string]

const fieldsMax = 1_000
const depthMax = 8
const nameMax = 1_000

/** A node in the tree of fields, with either values or children. */
interface Branch {
  readonly texts: string[]
  readonly below: Map<string, Branch>
  /** Named with `[]`, so it is a list even with one text. */
  isList: boolean
}

/** Returns the input as JSON. Throws `InvalidArgument`. */
export function jsonOfFields(fields: readonly Field[], schema: JsonSchema): string {
  if (fields.length > fieldsMax) throw invalid(`a form has at most ${fieldsMax} fields`)
  const root = branch()
  for (const [name, text] of fields) insertField(root, name, text)
  return jsonOf(root, schema, { root: schema, path: '' })
}

/** Reads `application/x-www-form-urlencoded` (https://url.spec.whatwg.org/#urlencoded-parsing). Throws `InvalidArgument`. */
export function fieldsOf(text: string): readonly Field[] {
  const pairs = text.split('&', fieldsMax + 2).filter((pair) => pair !== '')
  return pairs.map((pair) => {
    const at = pair.indexOf('=')
    return at < 0 ? [decoded(pair), ''] : [decoded(pair.slice(0, at)), decoded(pair.slice(at + 1))]
  })
}

function decoded(part: string): string {
  const spaced = part.replaceAll('+', ' ')
  if (!spaced.includes('%')) return spaced
  try {
    // A percent sign without digits stands for itself, as in browsers.
    return decodeURIComponent(spaced.replaceAll(/%(?![0-9a-f]{2})/gi, '%25'))
  } catch {
    throw invalid(`the form has ${JSON.stringify(part.slice(0, 100))}, which is not UTF-8`)
  }
}

function branch(): Branch {
  return { texts: [], below: new Map(), isList: false }
}

function insertField(root: Branch, name: string, text: string): void {
  if (name.length > nameMax)
    throw invalid(`the field ${name.slice(0, 100)}... has a name of more than ${nameMax} characters`)
  const [, first = name, rest = ''] = /^([^[\]]+)((?:\[[^[\]]*\])*)$/.exec(name) ?? []
  const words = [first, ...[...rest.matchAll(/\[([^\]]*)\]/g)].map(([, word = '']) => word.trim())]
  if (words.length > depthMax) throw invalid(`the field ${name.slice(0, 100)} is nested more than ${depthMax} deep`)
  let at = root
  if (first === '') throw invalid('a field of the form has no name')
  for (const [depth, word] of words.entries()) {
    if (word === '__proto__') throw invalid('a field can not have the name __proto__')
    if (word === '' && depth > 0) {
      if (depth < words.length - 1) throw invalid(`in the field ${name.slice(0, 100)}, [] can only stand at the end`)
      at.isList = true
      break
    }
    let next = at.below.get(word)
    if (next === undefined) {
      next = branch()
      at.below.set(word, next)
    }
    at = next
  }
  at.texts.push(text)
}

interface Place {
  /** The whole schema, to which references are relative. */
  readonly root: JsonSchema
  readonly path: string
}

function jsonOf({ texts, below, isList }: Branch, schema: JsonSchema, place: Place): string {
  const { types, properties, additional, items } = shapeOf(schema, place.root)
  if (below.size > 0 || place.path === '') {
    if (texts.length > 0) throw invalid(`${place.path} has both a value and fields`, { path: place.path })
    const inner = (word: string): Place => ({
      root: place.root,
      path: place.path === '' ? word : `${place.path}.${word}`,
    })
    const isRow = below.size > 0 && place.path !== '' && [...below.keys()].every((word, at) => word === String(at))
    if (isRow && !types.has('object')) return listOf([...below].map(([word, one]) => jsonOf(one, items, inner(word))))
    const entries = [...below].map(([word, one]) => {
      const known = Object.hasOwn(properties, word) ? properties[word] : additional
      return `${JSON.stringify(word)}:${jsonOf(one, known ?? {}, inner(word))}`
    })
    return `{${entries.join(',')}}`
  }
  const [only = ''] = texts
  if (texts.length > 1 || isList) return listOf(texts.map((text) => coerce(text, shapeOf(items, place.root).types)))
  const one = coerce(only, types)
  const wantsList = types.has('array') && !types.has('string') && !one.startsWith('[')
  return wantsList ? listOf([coerce(only, shapeOf(items, place.root).types)]) : one
}

function listOf(items: readonly string[]): string {
  return `[${items.join(',')}]`
}

/** Returns a text as JSON of one of the types, or else as a JSON string. */
function coerce(text: string, types: ReadonlySet<string>): string {
  if (types.size === 0 || types.has('string')) return JSON.stringify(text)
  const isNumber = types.has('number') || types.has('integer')
  if (isNumber && /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(text)) {
    const number = Number(text)
    const isExact = !/^-?\d+$/.test(text) || Number.isSafeInteger(number)
    if (isExact && Number.isFinite(number)) return JSON.stringify(number)
  }
  const boolean = types.has('boolean') ? booleanOf(text) : undefined
  if (boolean !== undefined) return String(boolean)
  if (types.has('null') && /^(?:null)?$/.test(text)) return 'null'
  const isNested = (types.has('object') && text.startsWith('{')) || (types.has('array') && text.startsWith('['))
  return isNested && isJson(text) ? text : JSON.stringify(text)
}

interface Shape {
  /** Empty if anything is allowed. */
  readonly types: Set<string>
  properties: Readonly<Record<string, JsonSchema>>
  additional: JsonSchema
  items: JsonSchema
}

/** Summarizes the top level of a schema, resolving references and merging alternatives. */
function shapeOf(schema: JsonSchema, root: JsonSchema): Shape {
  const shape: Shape = { types: new Set(), properties: {}, additional: {}, items: {} }
  let left = 100
  const visit = (one: unknown): void => {
    if (!isSchema(one) || left-- === 0) return
    const { type, properties, additionalProperties, items, $ref: reference } = one
    const types = Array.isArray(type) ? type : typeof type === 'string' ? [type] : typesOfValues(one)
    for (const name of types) shape.types.add(String(name))
    if (isSchema(properties)) shape.properties = { ...shape.properties, ...(properties as Shape['properties']) }
    if (isSchema(additionalProperties)) shape.additional = additionalProperties
    if (isSchema(items)) shape.items = items
    if (typeof reference === 'string') visit(resolveReference(root, reference))
    for (const key of ['anyOf', 'oneOf', 'allOf']) if (Array.isArray(one[key])) one[key].forEach(visit)
  }
  visit(schema)
  return shape
}

function typesOfValues({ enum: values, const: value }: JsonSchema): readonly string[] {
  const all: readonly unknown[] = Array.isArray(values) ? values : value === undefined ? [] : [value]
  return all.map((one) => (one === null ? 'null' : typeof one))
}

function isSchema(value: unknown): value is JsonSchema {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Whether a schema wants an object or a list, and no text. */
export function wantsNested(schema: JsonSchema): boolean {
  const { types } = shapeOf(schema, schema)
  return (types.has('object') || types.has('array')) && !types.has('string')
}
