/** Merges variables, of the environment or of a `.env` file, into a configuration. */
import { deepMerge, treeOf, valueAt } from './merge.ts'
import { LooseText, ServiceLink } from './source.ts'
import type { Layer, SourcePorts } from './source.ts'
import { wrongConfig } from './validate.ts'
import { hasFields, pathOf } from './variable-names.ts'
import type { KnownFields } from './variable-names.ts'

export interface Variable {
  readonly name: string
  readonly text: string
  /** Where it came from, for messages. */
  readonly place: string
}

interface Selection {
  readonly prefix: string
  /** Whether variables may add fields that neither the schema nor an earlier source has. */
  readonly isOpen: boolean
}

/** For each service of its namespace, Kubernetes gives a pod `NAME_PORT` with such a value, and variables with such names. */
const linkValue = /^(?:tcp|udp|sctp):\/\/\S+:\d+$/
const linkPortName = /_PORT_\d+_(?:TCP|UDP|SCTP)(?:_ADDR|_PORT|_PROTO)?$/
const linkServiceName = /_SERVICE_(?:HOST|PORT(?:_\w+)?)$/

/** The layer throws `InvalidArgument` if one variable sets a field, and another a part of that field. */
export function variablesLayer(
  all: readonly Variable[],
  selection: Selection,
  { schema }: Pick<SourcePorts, 'schema'>,
): Layer {
  const variables = all.filter(({ name, text }) => name.startsWith(selection.prefix) && text !== '')
  return (below) => {
    const known = { schema, root: schema, below }
    const values = variables.flatMap(({ name, text, place }) => {
      const path = fieldOf(name, selection, known)
      if (path === undefined) return []
      const isLink = name.endsWith('_PORT') && linkValue.test(text)
      const value = isLink ? new ServiceLink(text, place, valueAt(below, path)) : new LooseText(text, place)
      return [{ name, path, value }]
    })
    const tree = treeOf(values.map(({ path, value }) => [path, value]))
    for (const { name, path, value } of values) {
      if (valueAt(tree, path) instanceof LooseText || value instanceof ServiceLink || linkServiceName.test(name))
        continue
      // A variable that the schema has no field for may belong to another program.
      if (hasFields(schema) && fieldOf(name, { ...selection, isOpen: false }, known) === undefined) continue
      const advice = 'if it is none, give it a default or a schema, and otherwise remove this variable'
      throw wrongConfig([`${path.join('.')}: longer names make it an object; ${advice} (${value.place})`])
    }
    return deepMerge(below, tree)
  }
}

function fieldOf(name: string, { prefix, isOpen }: Selection, known: KnownFields): readonly string[] | undefined {
  const words = name.slice(prefix.length).toUpperCase()
  const path = pathOf(words, known, false)
  if (path !== undefined || !isOpen) return path
  const isStrict = known.root['additionalProperties'] === false
  return linkPortName.test(name) || (isStrict && linkServiceName.test(name)) ? undefined : pathOf(words, known, true)
}
