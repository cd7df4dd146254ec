/**
 * Keeps a schema from transforming its own output, when a value of a collection or a record is read and written back. A schema from
 * euros to cents would otherwise turn 300 into 30,000.
 *
 * Standard Schema cannot be inspected, so a transformation is found by running the schema again. One that leaves its own output
 * alone, such as trimming, does no harm. Nor does one that gives another type, because its output cannot be taken for its input.
 */
import { NitroError, type ValuePath, withPath } from '../../../base/index.ts'
import { ByContent, addTo } from './by-content.ts'
import { classOf, isObject, isSame } from './difference.ts'
import { allParts, changedParts, partAt, withParts } from './parts.ts'
import type { ChangedPart, Part } from './parts.ts'

/** A write, and the value that it replaces. */
export interface Replacement {
  /** Runs the schema. Throws or rejects if that refuses the value. */
  readonly validate: (input: unknown) => unknown
  /** What a read gives before the write. */
  readonly read: unknown
  readonly input: unknown
  readonly output: unknown
}

/** A part of the input that the schema has transformed, and that may stem from the read. */
interface Suspect extends ChangedPart {
  /** Whether the read has the same value in a field of this name. */
  readonly isRead: boolean
  /** Where the read has it, if the part is evidently that one. */
  readonly from?: ValuePath
}

/** The parts that the schema has changed within their type. Only these can be its own output. */
export function transformedParts(input: unknown, output: unknown): ChangedPart[] {
  return changedParts(input, output).filter(({ before, value }) => typeOf(before) === typeOf(value))
}

/** For a plain put, which takes fresh input. Throws `InvalidArgument` for a part that equals the read and would be transformed again. */
export async function checkFreshInput(replacement: Replacement): Promise<void> {
  const passedOn = suspectsOf(replacement).filter(({ isRead }) => isRead)
  const [found] = await transformedAgain(replacement, passedOn)
  if (found === undefined) return
  throw secondTransformation(
    found.path,
    "it equals what a read gives, so pass the schema's input; if it is new input, delete the value first",
  )
}

/**
 * For a value that was read and is written back. Returns the parts that must keep their stored form, with their paths in the read.
 * Throws `InvalidArgument` for a changed part that would be transformed again.
 */
export async function unchangedParts(replacement: Replacement): Promise<{ path: ValuePath; from: ValuePath }[]> {
  return (await transformedAgain(replacement, suspectsOf(replacement))).map(({ path, from }) => {
    if (from === undefined) throw secondTransformation(path)
    return { path, from }
  })
}

export function secondTransformation(
  path: ValuePath,
  advice = "write the schema's input with a plain put, or transform the value before you write it, and not in the schema",
): NitroError {
  const problem = withPath('the schema would transform a value', path)
  return new NitroError('InvalidArgument', `${problem} a second time; ${advice}`)
}

/** Items and objects move, so a part is compared with all fields of its name in the read. */
function suspectsOf({ read, input, output }: Replacement): Suspect[] {
  // The caller may have converted a part back to the schema's input.
  const parts = transformedParts(input, output).filter(({ path, value }) => !isSame(value, partAt(read, path)))
  if (parts.length === 0) return []
  const oldParts = byName(allParts(read))
  const isInPlace = ({ path, value }: Part): boolean =>
    isSame(value, partAt(input, path)) || isSame(value, partAt(output, path))
  return [...byName(parts)].flatMap(([name, named]) => {
    const old = oldParts.get(name) ?? []
    const displaced = old.filter((part) => !isInPlace(part))
    return match(named, read, old, displaced)
  })
}

/** Looks for each part among the old ones that have left their place. If that explains all of those, the other parts are fresh input. */
function match(parts: ChangedPart[], read: unknown, old: Part[], displaced: Part[]): Suspect[] {
  const readParts = new ByContent(old, ({ value }) => value)
  const unexplained = new ByContent(displaced, ({ value }) => value)
  const suspects = parts.flatMap((part): Suspect[] => {
    const from = isSame(part.before, partAt(read, part.path)) ? part.path : unexplained.take(part.before)?.path
    if (from !== undefined) return [{ ...part, isRead: true, from }]
    return unexplained.take(part.value) === undefined ? [{ ...part, isRead: readParts.has(part.before) }] : []
  })
  const changedTypes = new Set(unexplained.rest().map(({ value }) => typeOf(value)))
  return suspects.filter(({ isRead, before }) => isRead || changedTypes.has(typeOf(before)))
}

/** Returns the suspects whose output the schema changes again, or refuses. */
async function transformedAgain({ validate, input }: Replacement, suspects: Suspect[]): Promise<Suspect[]> {
  if (suspects.length === 0) return []
  try {
    // The first run is repeated, because a field that the schema sets to the current time differs anyway.
    const [twice, once] = await Promise.all([withParts(input, suspects), input].map(async (value) => validate(value)))
    return suspects.filter(({ path, value }) => {
      const again = partAt(twice, path)
      return !isSame(again, value) && !isSame(again, partAt(once, path))
    })
  } catch {
    return suspects
  }
}

/** An item has the name of its array. */
function byName<One extends Part>(parts: readonly One[]): Map<string, One[]> {
  const lists = new Map<string, One[]>()
  for (const part of parts) addTo(lists, part.path.findLast((step) => typeof step === 'string') ?? '', part)
  return lists
}

function typeOf(value: unknown): string {
  return isObject(value) ? classOf(value) : typeof value
}
