/** The option `consistency` of the ready stores. `committed` is left out, since a process must see its own writes. */
import { NitroError } from '../../base/index.ts'

export interface ReadLevel {
  readonly consistency: 'linearizable' | 'leased'
}

/** Throws `InvalidArgument`. */
export function readLevel(consistency: ReadLevel['consistency']): ReadLevel {
  if (consistency === 'linearizable' || consistency === 'leased') return { consistency }
  throw new NitroError(
    'InvalidArgument',
    `consistency is ${JSON.stringify(consistency)}; it must be linearizable or leased`,
  )
}
