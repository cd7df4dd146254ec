/** Merges variables, of the environment or of a `.env` file, into a configuration. */
import { deepMerge, treeOf, valueAt } from './merge.ts'
import { LooseText, ServiceLink } from './source.ts'
import type { Layer, SourcePorts } from './source.ts'
import { pathOf } from './variable-names.ts'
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

export function variablesLayer(
  all: readonly Variable[],
  selection: Selection,
  { schema, logger }: Pick<SourcePorts, 'schema' | 'logger'>,
): Layer {
  const variables = all.filter(({ name, text }) => name.startsWith(selection.prefix) && text !== '')
  const warned = new Set<string>()
  return (below) => {
    const values = variables.flatMap(({ name, text, place }) => {
      const path = fieldOf(name, selection, { schema, root: schema, below })
      if (path === undefined) return []
      const isLink = name.endsWith('_PORT') && linkValue.test(text)
      return [[path, isLink ? new ServiceLink(text, place, valueAt(below, path)) : new LooseText(text, place)] as const]
    })
    const tree = treeOf(values)
    for (const [path, { place }] of values) {
      if (valueAt(tree, path) instanceof LooseText || warned.has(place)) continue
      warned.add(place)
      const reason = `longer names make ${path.join('.')} an object; if it is none, give it a default or a schema`
      logger.warn({ source: place, reason }, 'a variable of the configuration is left out')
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
