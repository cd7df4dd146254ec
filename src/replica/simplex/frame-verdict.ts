/**
 * Decides whether the signed frames of a batch may enter the log. Their maker has verified them too, and nothing here
 * depends on the state, so no client can make an honest member's batch fail.
 */
import { decodeFrameCommand, maxEntryCommands } from '../../../execution/index.ts'
import type { SignedFrame } from '../../../execution/index.ts'
import { framesIn, framesPerBatch } from '../commands/frames.ts'
import type { Batch, Verdict } from './batches.ts'

/** `others` is the verdict on the maker and the commands of the batch. Signatures cost most, so they come last. */
export function frameVerdict(isSigned: (frame: SignedFrame) => boolean, batch: Batch, others: Verdict): Verdict {
  const found = others === 'never' || others === 'wait' ? undefined : framesIn(batch.entry)
  if (found === undefined) return others
  // An activation travels alone. Its batch is judged again before each proposal.
  if (others === 'conditional' || found.size > framesPerBatch) return 'never'
  const frames = [...found.values()].map((command) => decodeFrameCommand(command))
  const work = frames.reduce((sum, { commands }) => sum + commands.length - 1, batch.commands)
  return work <= maxEntryCommands && frames.every((frame) => isSigned(frame)) ? 'yes' : 'never'
}
