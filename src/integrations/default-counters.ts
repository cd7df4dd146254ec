/** Refuses a limiter that would count together with another only because nobody has named them. */
import { NitroError } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { hostOf } from '../store/index.ts'

const createClaimed = (): Set<string> => new Set()

const repeatAdvice = 'If one limiter is created repeatedly, as by hot reload or in tests, give that one a prefix too'

/** Throws `InvalidArgument` with this message if a limiter on the same node or client has claimed the name. */
export function claimDefaultCounters(store: Store, name: string, message: string): void {
  const claimed = hostOf(store).shared(createClaimed, store)
  if (claimed.has(name)) throw new NitroError('InvalidArgument', `${message}. ${repeatAdvice}`)
  claimed.add(name)
}
