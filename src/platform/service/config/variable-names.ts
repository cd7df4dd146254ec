/** Maps the name of a variable, such as `DB_POOL_SIZE`, to the path of a field, such as `db.poolSize`. */
import type { JsonSchema } from '../definition/describe.ts'
import { childOf, isBranch } from './merge.ts'
import { LooseText } from './source.ts'

/** The schema and the earlier sources' values at one path, which together define the known fields. */
export interface KnownFields {
  readonly schema: JsonSchema
  /** The whole schema, to which references point. */
  readonly root: JsonSchema
  readonly below: unknown
}

/**
 * Returns the path for a variable name, or undefined if none matches. With `isOpen`, unknown words become nested
 * fields.
 */
export function pathOf(words: string, known: KnownFields, isOpen: boolean): readonly string[] | undefined {
  const names = namesIn(known)
  const same = names.find((name) => wordsOf(name) === words)
  if (same !== undefined) return [same]
  for (const name of names.toSorted((a, b) => b.length - a.length)) {
    const start = `${wordsOf(name)}_`
    if (!words.startsWith(start) || start === '_') continue
    const child = childIn(known, name)
    // `URL_REPLICA` must not turn the text `url` into an object, so it becomes `urlReplica`.
    if (isOpen && isScalar(child))
      return [words.toLowerCase().replaceAll(/_+(.)/g, (_, first: string) => first.toUpperCase())]
    const rest = pathOf(words.slice(start.length), child, isOpen)
    if (rest !== undefined) return [name, ...rest]
  }
  const fields = words
    .toLowerCase()
    .split('_')
    .filter((word) => word !== '')
  return isOpen && fields.length > 0 ? fields : undefined
}

/** Whether a field is known to have no fields of its own. A default of `false` or null may stand for an absent object. */
function isScalar({ schema, root, below }: KnownFields): boolean {
  const types = subschemasOf(schema, root)
    .flatMap(({ type }) => type ?? [])
    .filter((type) => type !== 'null')
  if (types.length > 0) return !types.includes('object')
  return typeof below === 'string' || typeof below === 'number' || below instanceof LooseText
}

/** Whether the schema lists any fields. */
export function hasFields(schema: JsonSchema): boolean {
  return namesIn({ schema, root: schema, below: undefined }).length > 0
}

/** `poolSize` and `pool-size` are `POOL_SIZE`. */
function wordsOf(name: string): string {
  return name
    .replaceAll(/([a-z0-9])([A-Z])/g, '$1_$2')
    .replaceAll(/[^a-zA-Z0-9]+/g, '_')
    .toUpperCase()
}

function namesIn({ schema, root, below }: KnownFields): readonly string[] {
  const known = subschemasOf(schema, root).flatMap(({ properties }) =>
    isBranch(properties) ? Object.keys(properties) : [],
  )
  return [...new Set([...known, ...(isBranch(below) ? Object.keys(below) : [])])]
}

function childIn({ schema, root, below }: KnownFields, name: string): KnownFields {
  const anyOf = subschemasOf(schema, root).flatMap(({ properties }) => {
    const child = childOf(properties, name)
    return isBranch(child) ? [child] : []
  })
  return { schema: { anyOf }, root, below: childOf(below, name) }
}

const referencesMax = 16

/** Returns a JSON Schema and its subschemas from `anyOf`, `allOf`, `oneOf` and `$ref`. */
function subschemasOf(schema: JsonSchema, root: JsonSchema, depth = 0): readonly JsonSchema[] {
  if (depth > referencesMax) return []
  const parts = [schema['anyOf'], schema['allOf'], schema['oneOf']].flatMap((list): unknown[] =>
    Array.isArray(list) ? list : [],
  )
  const { $ref } = schema
  if (typeof $ref === 'string') parts.push(resolveReference($ref, root))
  return [schema, ...parts.filter(isBranch).flatMap((part) => subschemasOf(part, root, depth + 1))]
}

/** Resolves a reference such as `#/$defs/name`. */
function resolveReference(reference: string, root: JsonSchema): unknown {
  const names = reference.replace(/^#\/?/, '').split('/')
  return names.filter((name) => name !== '').reduce<unknown>((at, name) => childOf(at, name), root)
}
