/** Finds the texts of a valid configuration that a program probably misreads, such as the truthy `'false'`. */
import { childOf, isBranch } from './merge.ts'
import { LooseText } from './source.ts'

/**
 * Describes each such text, without its value. `trees` has the merged values after each source, and `value` is what the
 * program gets.
 */
export function* misreadTexts(
  trees: readonly unknown[],
  value: unknown,
  path: readonly string[] = [],
): Generator<string> {
  const merged = trees.at(-1)
  if (isBranch(merged)) {
    for (const name of Object.keys(merged)) {
      const children = trees.map((tree) => childOf(tree, name))
      yield* misreadTexts(children, childOf(value, name), [...path, name])
    }
  }
  if (!(merged instanceof LooseText)) return
  const field = `${path.join('.')} (${merged.place})`
  const replaced = trees.map((tree) => typeof tree).find((type) => ['boolean', 'number', 'bigint'].includes(type))
  if (replaced !== undefined && typeof value === 'string') {
    yield `${field} is a text in place of a ${replaced}; a schema would convert it`
  } else if (value === true && merged.boolean === false) {
    yield `the schema makes ${field} true; use a plain boolean, since coercion makes every text true`
  }
}
