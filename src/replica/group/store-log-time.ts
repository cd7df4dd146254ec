/**
 * Stores the log time before a member stops. Only entries store it, so a quiet cluster would otherwise give the time since
 * its last entry back to every granted lease. Each member does it, because it may be the last one that the quorum needs.
 */
import { ByteWriter } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import { encodeCommand, encodeSessionArgs, sessionIdBytes } from '../../../execution/index.ts'
import type { Group } from './group.ts'

/** A shorter time is not worth an entry. */
const unstoredMsMax = 50
const waitMsMax = 500

/** Returns undefined if there is nothing to wait for. Never rejects. */
export function storeLogTime(
  { halted, intake, machine, ordering }: Group,
  scheduler: Scheduler,
): Promise<void> | undefined {
  if (halted || machine?.nextDeadline === undefined || !ordering.reachesLeader) return undefined
  if (ordering.now() - machine.logTime <= unstoredMsMax) return undefined
  // Closing a session that does not exist changes nothing, and members of every release take it.
  const command = new ByteWriter(32)
  encodeCommand(command, {
    program: 'session',
    method: 'close',
    args: encodeSessionArgs(new Uint8Array(sessionIdBytes)),
  })
  return new Promise((resolve) => {
    const timer = scheduler.after(waitMsMax, resolve)
    const end = (): void => {
      timer.cancel()
      resolve()
    }
    intake.submit(command.take(), { completed: end, failed: end }, 0)
  })
}
