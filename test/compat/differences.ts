/** Decides which differences between a release and this build are intended. Each difference is one line of text. */
import { breaks } from './breaks.ts'

/** The patterns of all intended differences. */
export const intended = Object.values(breaks).flatMap((list) => list.flatMap(({ differences = [] }) => differences))

/** The differences that no intended break covers. */
export function unintended(differences: readonly string[]): string[] {
  return differences.filter((difference) => !intended.some((pattern) => pattern.test(difference)))
}

/** Throws unless intended breaks cover all of these differences. */
export function expectIntended(subject: string, differences: readonly string[]): void {
  const left = unintended(differences)
  if (left.length > 0)
    throw new Error(`${subject} differs, and test/compat/breaks.ts lists no such break:\n${left.join('\n')}`)
}

/** `EXPECTED => FOUND` for each line that differs. */
export function lineDifferences(expected: readonly string[], found: readonly string[]): string[] {
  return Array.from({ length: Math.max(expected.length, found.length) }, (_, at) => at)
    .filter((at) => expected[at] !== found[at])
    .map((at) => `${expected[at] ?? 'nothing more'} => ${found[at] ?? 'nothing more'}`)
}
