/**
 * Refuses changes under the prefix of an included program while that program is active. Its records refer to each other, so a
 * stray put or delete would lose or repeat jobs without anybody noticing.
 */
import { NitroError, latin1, prefixEnd } from '../../base/index.ts'
import type { IncludedVersion } from '../format/included-codec.ts'

/** Counts the keys from `start` up to `stop`. */
type CountKeys = (start: string, stop: string | undefined) => number

/** All checks throw `InvalidArgument`. Keys are latin1. */
export class ProtectedKeys {
  /** The included programs that are active. */
  owners: readonly IncludedVersion[] = []
  private readonly count: CountKeys

  constructor(count: CountKeys) {
    this.count = count
  }

  checkKey(key: string): void {
    for (const owner of this.owners) if (key.startsWith(owner.keyPrefix)) throw refusal(owner)
  }

  /** As {@link checkKey}, for the key in `bytes[at, end)`. Every put comes here, so the first byte decides most cases. */
  checkKeyAt(bytes: Uint8Array, at: number, end: number): void {
    for (const { keyPrefix } of this.owners) {
      if (bytes[at] === keyPrefix.charCodeAt(0)) this.checkKey(latin1(bytes, at, end))
    }
  }

  /** A range may span a prefix as long as it deletes no key there. */
  checkDelete(start: string, stop: string | undefined): void {
    for (const owner of this.owners) {
      const after = prefixEnd(owner.keyPrefix) as string
      const from = start > owner.keyPrefix ? start : owner.keyPrefix
      const to = stop !== undefined && stop < after ? stop : after
      if (from < to && this.count(from, to) > 0) throw refusal(owner)
    }
  }
}

function refusal({ name: program, keyPrefix: prefix }: IncludedVersion): NitroError {
  return new NitroError('InvalidArgument', '', { details: { reason: 'protected', program, prefix } })
}
