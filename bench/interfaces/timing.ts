/** A call that is timed at its usual size and at ten times that, and the two ways to time it. */

export interface TimedCall<Subject> {
  /** Has `N` in place of the size. */
  readonly title: string
  readonly usualSize: number
  /** Prepares what the call needs, under a name that nothing else uses, and returns its milliseconds. */
  time(subject: Subject, size: number, name: string): Promise<number>
}

const repeatForMs = 100

export async function timeOnce(work: () => PromiseLike<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return performance.now() - startMs
}

/** The mean of as many runs as fit into a tenth of a second, after one that is not counted. */
export async function timeRepeated(work: () => PromiseLike<unknown>): Promise<number> {
  await work()
  let [runs, spentMs] = [0, 0]
  for (; spentMs < repeatForMs; runs++) spentMs += await timeOnce(work)
  return spentMs / runs
}

/** A wrong answer must not count as a fast one. */
export function expectCount(found: number | undefined, expected: number): void {
  if (found !== expected) throw new Error(`a call has given ${found}, where ${expected} was expected`)
}

export const numbered = (name: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${name}${at}`)
