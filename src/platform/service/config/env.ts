/** The `env` configuration source, which maps environment variables to configuration paths. */
import { NitroError } from '../../../../base/index.ts'
import type { JsonSchema } from '../definition/describe.ts'
import { childOf, isBranch, deepMerge, treeOf } from './merge.ts'
import { LooseText } from './source.ts'
import type { ConfigSource } from './source.ts'

/**
 * A source that reads environment variables. `DB_POOL_SIZE` sets `db.poolSize` if the schema or an earlier source has
 * that field. With a prefix such as `SHOP_`, all variables with that prefix are used, so `SHOP_DB_URL` sets `db.url`
 * even if the field is otherwise unknown. Empty variables are ignored.
 */
export function env(prefix = ''): ConfigSource {
  if (typeof prefix !== 'string') throw new NitroError('InvalidArgument', "env takes a prefix such as 'SHOP_'")
  return {
    follow(take, { host, schema }) {
      const variables = Object.entries(host.environment).flatMap(([name, value = '']) => {
        const text = value.replace(/[\r\n]+$/, '')
        return name.startsWith(prefix) && text !== '' ? [{ name, text }] : []
      })
      take((below) => {
        const values = variables.flatMap(({ name, text }) => {
          const words = name.slice(prefix.length).toUpperCase()
          const known = { schema, root: schema, below }
          const path = pathOf(words, known, false) ?? (prefix === '' ? undefined : pathOf(words, known, true))
          return path === undefined ? [] : [[path, new LooseText(text, `variable ${name}`)] as const]
        })
        return deepMerge(below, treeOf(values))
      })
      return Promise.resolve()
    },
  }
}

/** The schema and the earlier sources' values at one path, which together define the known fields. */
interface KnownFields {
  readonly schema: JsonSchema
  /** The whole schema, to which references point. */
  readonly root: JsonSchema
  readonly below: unknown
}

/**
 * Returns the path for a variable name, or undefined if none matches. With `isOpen`, unknown words become nested
 * fields.
 */
function pathOf(words: string, known: KnownFields, isOpen: boolean): readonly string[] | undefined {
  const names = namesIn(known)
  const same = names.find((name) => wordsOf(name) === words)
  if (same !== undefined) return [same]
  for (const name of names.toSorted((a, b) => b.length - a.length)) {
    const start = `${wordsOf(name)}_`
    if (!words.startsWith(start) || start === '_') continue
    const rest = pathOf(words.slice(start.length), childIn(known, name), isOpen)
    if (rest !== undefined) return [name, ...rest]
  }
  const fields = words
    .toLowerCase()
    .split('_')
    .filter((word) => word !== '')
  return isOpen && fields.length > 0 ? fields : undefined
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
