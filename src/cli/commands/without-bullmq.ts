/**
 * Leaves the keys of BullMQ out of a range that is to be copied, as those of the built-in queues are. They could not be written
 * back, and their history is too short for a long read.
 */
import { compareBytes, prefixEnd, utf8 } from '../../../base/index.ts'
import { bullmqKeyPrefix, bullmqProgramName } from '../../../execution/codec.ts'
import type { Client } from '../../client/index.ts'
import { note, type CliContext } from '../context.ts'
import type { Selection } from '../revert/selection.ts'

/** Returns the parts of the range before and after those keys, and says so. A range of only such keys stays whole. */
export async function withoutBullmq(
  context: CliContext,
  client: Pick<Client, 'store' | 'admin'>,
  range: Selection,
  timeoutMs: number,
): Promise<readonly Selection[]> {
  const { start, end } = range
  const [first, after] = [utf8(bullmqKeyPrefix), utf8(prefixEnd(bullmqKeyPrefix) as string)]
  const hasBefore = compareBytes(start, first) < 0
  const hasAfter = end === undefined || compareBytes(end, after) > 0
  const overlaps = compareBytes(start, after) < 0 && (end === undefined || compareBytes(end, first) > 0)
  if (!overlaps || !(hasBefore || hasAfter)) return [range]
  const { active } = await client.admin.status({ timeoutMs })
  if (!active.some((program) => program.startsWith(`${bullmqProgramName} `))) return [range]
  await note(context, `Leaving out the queues of BullMQ under ${bullmqKeyPrefix}, which only a restore brings back.`)
  return [...(hasBefore ? [{ start, end: first }] : []), ...(hasAfter ? [{ start: after, end }] : [])]
}
