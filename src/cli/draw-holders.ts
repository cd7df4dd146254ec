/** Asks all members of a BFT cluster whether a signed change of members could lose the key of draws (the random beacon). */
import type { Admin, NodeStatus } from '../api/index.ts'
import { drawsObjection } from '../replica/codec.ts'
import { pause } from '../waiting/index.ts'
import type { CliContext } from './context.ts'
import { withHint } from './failure.ts'
import { withNode, type SharedOptions } from './shared-options.ts'

const askMs = 2_000
const pauseMs = 250

/**
 * Resolves when enough holders stay, or if there is no key. It waits until the timeout for the dealing that follows an
 * earlier change, and then throws `UnsafeMembershipChange`. All members are asked and one objection counts, because a
 * Byzantine member could hide the danger.
 */
export async function requireHolders(
  context: CliContext,
  admin: Admin,
  shared: SharedOptions,
  leaving: readonly string[],
  joiningCount: number,
): Promise<void> {
  const { clock, scheduler } = context
  const { endpoints, timeoutMs } = shared
  const untilMs = clock.monotonicMs() + timeoutMs
  const members = await admin.members({ timeoutMs })
  const staying = members.filter(({ name }) => !leaving.includes(name))
  const addresses = [...new Set([...endpoints, ...staying.map(({ address }) => address)])]
  const ask = (address: string): Promise<NodeStatus | undefined> =>
    withNode(context, { ...shared, timeoutMs: askMs }, address, (one) => one.admin.status()).catch(() => undefined)
  const turnover = { size: members.length, leaving, joiningCount }
  for (;;) {
    const answers = await Promise.all([admin.status({ timeoutMs }), ...addresses.map(ask)])
    const [objection] = answers.flatMap((status) => (status && drawsObjection(status, turnover)) ?? [])
    if (objection === undefined) return
    if (objection.details['mayPass'] !== true || clock.monotonicMs() >= untilMs)
      throw withHint(objection, '"nitrostate status --cluster" shows which members hold a share')
    await pause(scheduler, pauseMs)
  }
}
