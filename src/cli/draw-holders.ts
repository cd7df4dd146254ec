/**
 * Keeps a signed change of members from losing the key of draws (the random beacon). Of 2f + 1 holders that stay, f + 1
 * are honest, and those can deal the key to the new members.
 */
import { NitroError } from '../../base/index.ts'
import { drawLimits } from '../../execution/index.ts'
import type { Admin, NodeStatus } from '../api/index.ts'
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
  for (;;) {
    const answers = await Promise.all([admin.status({ timeoutMs }), ...addresses.map(ask)])
    const size = staying.length + joiningCount
    if (size > Math.max(members.length, drawLimits.holders) && answers.some((one) => one?.draws !== undefined))
      throw unsafe(`draws on BFT work with at most ${drawLimits.holders} members, not ${size}`, 'add fewer members')
    const [objection] = answers.flatMap((status) => (status && objectionOf(status, leaving)) ?? [])
    if (objection === undefined) return
    if (clock.monotonicMs() >= untilMs)
      throw unsafe(objection, 'try again when "nitrostate status --cluster" shows that all members hold a share')
    await pause(scheduler, pauseMs)
  }
}

function objectionOf({ draws, name }: NodeStatus, leaving: readonly string[]): string | undefined {
  if (draws === undefined) return undefined
  const needed = 2 * draws.threshold - 1
  const staying = draws.holders.filter((holder) => !leaving.includes(holder))
  if (staying.length >= needed) return undefined
  const left = staying.length === 0 ? 'none' : `only ${staying.join(', ')}`
  return `${needed} of the holders of the key of draws must stay, and ${name} reports that ${left} would`
}

function unsafe(message: string, advice: string): NitroError {
  const error = new NitroError('UnsafeMembershipChange', message, { details: { reason: 'draws' } })
  return withHint(error, `${advice}; --force changes the members anyway, and may lose the key for good`)
}
