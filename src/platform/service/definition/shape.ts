/**
 * Derives the fields of an endpoint's input from its JSON Schema, for command-line flags and forms. The schemas come
 * from remote services, so the type of every part is checked.
 */
import type { JsonSchema } from './describe.ts'

/** A summary of one value's schema, with references resolved and alternatives merged. */
export interface Shape {
  /** Empty if anything is allowed. */
  readonly types: ReadonlySet<string>
  /** The only values that are allowed; empty if the schema lists none. */
  readonly choices: readonly unknown[]
  readonly description: string | undefined
  readonly defaultValue: unknown
  /** The property names, if the value is an object. */
  readonly names: readonly string[]
  readonly required: ReadonlySet<unknown>
  /** Whether it takes other names than `names`. */
  readonly isOpen: boolean
  member(name: string): Shape
  item(): Shape
}

/** A value that one flag, or one field of a form, gives. */
export interface Field {
  /** As in `address.city`. */
  readonly name: string
  readonly path: readonly string[]
  readonly shape: Shape
  readonly isRequired: boolean
}

/** Schemas may refer to themselves. */
const alternativesMax = 100
const depthMax = 4
const fieldsMax = 500

export function shapeOf(root: JsonSchema, schemas: readonly unknown[] = [root]): Shape {
  const all = schemas.filter(isSchema)
  for (const one of all) {
    if (all.length > alternativesMax) break
    const reference = typeof one['$ref'] === 'string' ? resolveReference(root, one['$ref']) : undefined
    all.push(...[reference, one['anyOf'], one['oneOf'], one['allOf']].flat().filter(isSchema))
  }
  const each = (key: string): readonly unknown[] => all.map((one) => one[key]).filter((one) => one !== undefined)
  const properties = each('properties').filter(isSchema)
  const others = each('additionalProperties').filter((one) => one !== false)
  const choices = [...each('enum').flat(), ...each('const')]
  const names = [...new Set(properties.flatMap((one) => Object.keys(one)))]
  const lists = each('required').filter((one) => Array.isArray(one))
  return {
    types: new Set(
      each('type')
        .flat()
        .filter((one) => typeof one === 'string'),
    ),
    choices,
    names,
    defaultValue: each('default')[0],
    description: each('description').find((one) => typeof one === 'string'),
    // A property is required only if all alternatives require it.
    required: new Set(
      lists.length < properties.length ? [] : names.filter((name) => lists.every((one) => one.includes(name))),
    ),
    isOpen: properties.length === 0 || others.length > 0,
    member: (name) =>
      shapeOf(
        root,
        names.includes(name) ? properties.map((one) => (Object.hasOwn(one, name) ? one[name] : undefined)) : others,
      ),
    item: () => shapeOf(root, each('items')),
  }
}

/** Returns the fields of an object, with nested objects flattened. */
export function fieldsOf(shape: Shape): readonly Field[] {
  const fields: Field[] = []
  const visit = (object: Shape, path: readonly string[], isNeeded: boolean): void => {
    for (const name of object.names) {
      if (fields.length === fieldsMax) return
      const member = object.member(name)
      const isRequired = isNeeded && object.required.has(name)
      if (member.names.length > 0 && path.length + 1 < depthMax) visit(member, [...path, name], isRequired)
      else fields.push({ name: [...path, name].join('.'), path: [...path, name], shape: member, isRequired })
    }
  }
  visit(shape, [], true)
  return fields
}

/** Whether the value is a boolean, so that its flag needs no argument. */
export function isSwitch({ types }: Shape): boolean {
  return types.has('boolean') && [...types].every((type) => type === 'boolean' || type === 'null')
}

/** Follows a reference within the schema, such as `#/$defs/Address`. */
export function resolveReference(root: JsonSchema, reference: string): unknown {
  if (!reference.startsWith('#')) return undefined
  let at: unknown = root
  for (const word of reference.slice(1).split('/').filter(Boolean)) {
    const key = decoded(word).replaceAll('~1', '/').replaceAll('~0', '~')
    at = isSchema(at) && Object.hasOwn(at, key) ? at[key] : undefined
  }
  return at
}

function decoded(word: string): string {
  try {
    return decodeURIComponent(word)
  } catch {
    return word
  }
}

function isSchema(value: unknown): value is JsonSchema {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
