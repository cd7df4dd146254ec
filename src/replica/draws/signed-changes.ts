/**
 * Keeps a signed change of members from losing the key of draws (the random beacon). Of 2f + 1 holders that stay, f + 1
 * are honest, and those can deal the key to the new members.
 */
import { NitroError } from '../../../base/index.ts'
import { drawLimits } from '../../../execution/index.ts'
import type { NodeStatus } from '../../api/index.ts'

export interface Turnover {
  /** The number of members before the change. */
  readonly size: number
  readonly leaving: readonly string[]
  readonly joiningCount: number
}

/**
 * Returns an `UnsafeMembershipChange` if, by one member's status, a change may lose the key. Its detail `mayPass` tells
 * whether a dealing can end the danger.
 */
export function drawsObjection(
  { draws, name }: Pick<NodeStatus, 'draws' | 'name'>,
  { size, leaving, joiningCount }: Turnover,
): NitroError | undefined {
  if (draws === undefined) return undefined
  const newSize = size - leaving.length + joiningCount
  if (newSize > Math.max(size, drawLimits.holders))
    return unsafe(`draws on BFT work with at most ${drawLimits.holders} members, not ${newSize}: add fewer`, false)
  const needed = 2 * draws.threshold - 1
  const staying = draws.holders.filter((holder) => !leaving.includes(holder))
  if (staying.length >= needed) return undefined
  const left = staying.length === 0 ? 'none' : `only ${staying.join(', ')}`
  const problem = `${needed} of the holders of the key of draws must stay, and ${name} reports that ${left} would`
  return unsafe(`${problem}: try again when all members hold a share`, true)
}

function unsafe(problem: string, mayPass: boolean): NitroError {
  const message = `${problem}. With force (--force), the members change anyway, and the key may be lost for good`
  return new NitroError('UnsafeMembershipChange', message, { executed: 'no', details: { reason: 'draws', mayPass } })
}
