/** Finds where the observations of two servers part, and shrinks a sequence that shows it. */
import { isDeepStrictEqual } from 'node:util'
import type { Sequence } from './play.ts'

export interface Difference {
  /** The position of the first step after which the servers differ. */
  readonly at: number
  readonly lines: readonly string[]
}

export function firstDifference(theirs: readonly unknown[], ours: readonly unknown[]): Difference | undefined {
  const at = theirs.findIndex((observation, index) => !isDeepStrictEqual(observation, ours[index]))
  return at < 0 ? undefined : { at, lines: linesOf(theirs[at], ours[at], '') }
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null

function linesOf(theirs: unknown, ours: unknown, path: string): string[] {
  if (isDeepStrictEqual(theirs, ours)) return []
  if (isObject(theirs) && isObject(ours) && !/\.(?:events|ids\.[\w-]+)$/.test(path))
    return Object.keys({ ...theirs, ...ours }).flatMap((key) => linesOf(theirs[key], ours[key], `${path}.${key}`))
  const [left, right] = [theirs, ours].map((value) => JSON.stringify(value)?.slice(0, 600))
  return [`${path.slice(1)}: Redis has ${left}, and NitroState ${right}`]
}

/** Leaves out steps, and then their options and children, for as long as `compare` still finds a difference. */
export async function shrink(
  sequence: Sequence,
  difference: Difference,
  compare: (candidate: Sequence) => Promise<Difference | undefined>,
): Promise<{ sequence: Sequence; difference: Difference }> {
  const upTo = (one: Sequence, found: Difference) => ({
    sequence: { ...one, steps: one.steps.slice(0, found.at + 1) },
    difference: found,
  })
  let best = upTo(sequence, difference)
  const tries = async (candidate: Sequence): Promise<boolean> => {
    const found = await compare(candidate)
    if (found !== undefined) best = upTo(candidate, found)
    return found !== undefined
  }
  for (const width of [16, 8, 4, 2, 1, 1]) {
    for (let end = best.sequence.steps.length - 1; end >= width; end -= width)
      await tries({ ...best.sequence, steps: best.sequence.steps.toSpliced(end - width, width) })
  }
  for (let at = 0, candidates = simpler(best.sequence); at < candidates.length;) {
    if (await tries(candidates[at])) candidates = simpler(best.sequence)
    else at++
  }
  return best
}

/** Without these, a step would be invalid or would get random ids. */
const needed = new Set([
  'steps',
  'name',
  'queueName',
  'opts',
  'jobId',
  'id',
  'queue',
  'max',
  'duration',
  'type',
  'timestamp',
])

/** Each copy of the value that lacks one key of an object, or one of several jobs in a list. */
function simpler(value) {
  if (!isObject(value)) return []
  return Object.entries(value).flatMap(([key, inner]) => {
    if (Array.isArray(value)) {
      const without = value.length > 1 && inner?.opts ? [value.toSpliced(Number(key), 1)] : []
      return [...without, ...simpler(inner).map((one) => value.with(Number(key), one))]
    }
    const { [key]: _, ...rest } = value as Record<string, unknown>
    const without = needed.has(key) || inner === undefined ? [] : [rest]
    return [...without, ...simpler(inner).map((one) => ({ ...value, [key]: one }))]
  })
}

export function describe({ workers, steps }: Sequence, { lines }: Difference): string {
  const shown = steps.map((step) => `  ${JSON.stringify(step)},`)
  return [`workers: ${JSON.stringify(workers ?? {})}`, ...shown, ...lines.slice(0, 8)].join('\n')
}
