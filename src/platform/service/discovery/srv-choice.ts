/** Chooses among instances by the priorities and weights of their SRV records (RFC 2782). */
import type { Instance } from './discovery.ts'

interface Candidate {
  readonly instance: Instance
}

/** Beside other weights, a weight of 0 has a very small chance. */
const zeroWeight = 0.001
const randomSteps = 2 ** 30

/** Whether the instances come from SRV records. Those of one service either all do, or none does. */
export function isRanked(from: readonly Candidate[]): boolean {
  return from[0]?.instance.priority !== undefined
}

/** Leaves out the backups. */
export function ofFirstPriority<T extends Candidate>(from: readonly T[]): readonly T[] {
  if (!isRanked(from)) return from
  const first = Math.min(...from.map(({ instance }) => instance.priority ?? 0))
  return from.filter(({ instance }) => instance.priority === first)
}

/** Draws an instance in proportion to its weight. Returns undefined if all weights are equal. */
export function byWeight<T extends Candidate>(
  from: readonly T[],
  random: { below(bound: number): number },
): T | undefined {
  if (from.every(({ instance }) => instance.weight === from[0]?.instance.weight)) return undefined
  const weightOf = ({ instance }: T): number => Math.max(instance.weight ?? 0, zeroWeight)
  const total = from.reduce((sum, one) => sum + weightOf(one), 0)
  let rest = (total * random.below(randomSteps)) / randomSteps
  return from.find((one) => (rest -= weightOf(one)) < 0)
}
