/** Validates the options of service calls and broadcasts, so that a misspelled option is not silently ignored. */
import { NitroError, OptionRules } from '../../../../base/index.ts'
import type { CallOptions } from '../api.ts'

export const callRules = new OptionRules<CallOptions>(
  {
    timeoutMs: 'numeric',
    signal: 'signal',
    headers: 'any',
    contentType: 'any',
    idempotent: 'boolean',
    idempotencyKey: 'any',
    wait: 'boolean',
    detached: 'boolean',
    address: 'any',
    where: 'any',
    balance: 'any',
  },
  { strict: true },
)

/** A broadcast may share its options with calls, except for those that choose instances. Throws `InvalidArgument`. */
export function checkBroadcastOptions(options: CallOptions): void {
  callRules.check(options, 'a broadcast')
  if (options.where === undefined && options.address === undefined) return
  throw new NitroError('InvalidArgument', 'a broadcast goes to all subscribers, so it takes neither where nor address')
}
