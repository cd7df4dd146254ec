/**
 * Chooses the ids of the leases that etcd's clients are granted. These clients do not notice when another cluster takes over
 * an address. With the store's ids, which begin at 1 in every cluster, they would then renew and revoke the leases of others.
 * So each process counts from a random number between 2^52 and 2^52 + 2^51, which is below the ids of imported leases.
 */
import { isNitroError } from '../../../../../base/index.ts'
import type { Random } from '../../../../../base/index.ts'
import type { Leases } from '../../../../api/index.ts'

export class NewLeases {
  private readonly random: Random
  private nextId: number | undefined

  constructor(random: Random) {
    this.random = random
  }

  /** Throws what `leases.grant` throws, except `LeaseExists`. */
  async grant(leases: Leases, ttlMs: number, timeoutMs: number): ReturnType<Leases['grant']> {
    for (;;) {
      this.nextId ??= 2 ** 52 + Number(Buffer.from(this.random.bytes(8)).readBigUInt64BE() >> 13n)
      try {
        return await leases.grant({ id: this.nextId++, ttlMs, timeoutMs })
      } catch (error) {
        if (!isNitroError(error, 'LeaseExists')) throw error
        this.nextId = undefined
      }
    }
  }
}
