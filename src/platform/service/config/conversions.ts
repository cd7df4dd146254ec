/** Converts the strings that a program would misread, such as the truthy `'false'`, to the types of their defaults. */
import type { NitroError } from '../../../../base/index.ts'
import { booleanOf } from '../codecs/texts.ts'
import { childOf, isBranch } from './merge.ts'
import { LooseText, ServiceLink } from './source.ts'
import { jsonOf, wrongConfig } from './validate.ts'

type Conversion = readonly [path: readonly string[], value: unknown]

/**
 * Yields the values that should replace strings. `trees` has the merged values after each source, and `value` is what
 * the program would get. The default of a field is the first value that a source with types gives it. A schema may accept a string
 * whatever the default is. Throws `InvalidArgument`, which does not quote the string, because it may be a secret.
 */
export function* conversions(
  trees: readonly unknown[],
  value: unknown,
  hasSchema: boolean,
  path: readonly string[] = [],
): Generator<Conversion> {
  const merged = trees.at(-1)
  if (isBranch(merged)) {
    for (const name of Object.keys(merged)) {
      const children = trees.map((tree) => childOf(tree, name))
      yield* conversions(children, childOf(value, name), hasSchema, [...path, name])
    }
  }
  const text = merged instanceof LooseText ? merged.text : merged
  if (typeof text !== 'string') return
  const meansFalse = booleanOf(text) === false
  // A schema that coerces makes every string true.
  if (value === true && meansFalse) yield [path, false]
  const example = trees.find((tree) => tree !== undefined && tree !== null && !(tree instanceof LooseText))
  if (value !== text || typeof example === 'string') return
  const converted = convert(text, example)
  if (converted !== undefined) yield [path, converted]
  else if (hasSchema || !(merged instanceof LooseText)) return
  else if (example === undefined) {
    if (meansFalse) throw wrongText(path, merged, 'a string would count as true; give the field a default or a schema')
  } else if (merged instanceof ServiceLink) {
    const { replaced } = merged
    yield [path, replaced]
    if (replaced instanceof LooseText) yield* conversions([example, replaced], replaced.text, hasSchema, path)
  } else throw wrongText(path, merged, `expected ${kindOf(example)} like its default; for other types, give a schema`)
}

/** Returns undefined if the text is no value of the example's type. */
function convert(text: string, example: unknown): unknown {
  if (typeof example === 'boolean') return booleanOf(text)
  if (typeof example === 'bigint') return /^\s*-?\d+\s*$/.test(text) ? BigInt(text) : undefined
  const value = jsonOf(text)
  return value !== null && kindOf(value) === kindOf(example) ? value : undefined
}

function kindOf(value: unknown): string {
  if (Array.isArray(value)) return 'a JSON list'
  if (isBranch(value)) return 'a JSON object'
  return typeof value === 'object' ? 'an instance of a class' : `a ${typeof value}`
}

function wrongText(path: readonly string[], { place }: LooseText, problem: string): NitroError {
  return wrongConfig([`${path.join('.')}: ${problem} (${place})`])
}
