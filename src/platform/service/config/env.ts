/** Values from the environment of the process. */
import { NitroError } from '../../../../base/index.ts'
import type { JsonSchema } from '../definition/describe.ts'
import { childOf, isBranch, over, treeOf } from './merge.ts'
import { LooseText } from './source.ts'
import type { ConfigSource } from './source.ts'

/**
 * Values from variables: `DB_POOL_SIZE` is `db.poolSize` if the schema or an earlier source has that. With a prefix such as `SHOP_`, all
 * variables that begin with it count, and `SHOP_DB_URL` is `db.url` also if nothing else knows it. Empty variables count as absent.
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
        return over(below, treeOf(values))
      })
      return Promise.resolve()
    },
  }
}

/** What is known of the values at one place. */
interface Known {
  readonly schema: JsonSchema
  /** The whole schema, to which references point. */
  readonly root: JsonSchema
  readonly below: unknown
}

/** The path that a variable names; undefined if there is none. With `isOpen`, words that nobody knows are fields, too. */
function pathOf(words: string, known: Known, isOpen: boolean): readonly string[] | undefined {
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

function namesIn({ schema, root, below }: Known): readonly string[] {
  const known = formsOf(schema, root).flatMap(({ properties }) => (isBranch(properties) ? Object.keys(properties) : []))
  return [...new Set([...known, ...(isBranch(below) ? Object.keys(below) : [])])]
}

function childIn({ schema, root, below }: Known, name: string): Known {
  const anyOf = formsOf(schema, root).flatMap(({ properties }) => {
    const child = childOf(properties, name)
    return isBranch(child) ? [child] : []
  })
  return { schema: { anyOf }, root, below: childOf(below, name) }
}

const referencesMax = 16

/** A JSON Schema and those that it is made of. */
function formsOf(schema: JsonSchema, root: JsonSchema, depth = 0): readonly JsonSchema[] {
  if (depth > referencesMax) return []
  const parts = [schema['anyOf'], schema['allOf'], schema['oneOf']].flatMap((list): unknown[] =>
    Array.isArray(list) ? list : [],
  )
  const { $ref } = schema
  if (typeof $ref === 'string') parts.push(referred($ref, root))
  return [schema, ...parts.filter(isBranch).flatMap((part) => formsOf(part, root, depth + 1))]
}

/** What `#/$defs/name` stands for. */
function referred(reference: string, root: JsonSchema): unknown {
  const names = reference.replace(/^#\/?/, '').split('/')
  return names.filter((name) => name !== '').reduce<unknown>((at, name) => childOf(at, name), root)
}
