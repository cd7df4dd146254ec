/**
 * Keeps orders about fuel out of the log unless the founding operator has signed them. Every voter checks this. Once the
 * operators have changed, the machine refuses such orders.
 */
import { NitroError, equalBytes, latin1 } from '../../../base/index.ts'
import { clusterMethods, readFuelOrder } from '../../../execution/index.ts'
import type { BuiltinHooks } from '../commands/hooks.ts'
import type { Signing } from './signatures.ts'
import type { VoterSet } from './voter-set.ts'

export class FuelOrders implements BuiltinHooks {
  private readonly voterSet: Pick<VoterSet, 'configuration' | 'foundingOperator'>
  private readonly verify: Signing['verify']
  /** A member could fill its batches with copies of an old order. Only the operator can add to this set. */
  private readonly verified = new Set<string>()

  constructor(voterSet: Pick<VoterSet, 'configuration' | 'foundingOperator'>, verify: Signing['verify']) {
    this.voterSet = voterSet
    this.verify = verify
  }

  checkCommand(method: number, args: Uint8Array): void {
    if (method !== clusterMethods.setFuel) return
    const { configuration, foundingOperator: operator } = this.voterSet
    if (operator === undefined) {
      const message =
        'this cluster was founded without --operator, so its fuel cannot be set; restore a backup into one that has an operator'
      throw new NitroError('ProtocolMismatch', message)
    }
    const { clusterId, signature, text } = readFuelOrder(args)
    if (this.verified.has(latin1(args))) return
    if (!equalBytes(clusterId, configuration.clusterId) || !this.verify(operator, text, signature))
      throw new NitroError('PermissionDenied', "this order is not signed for this cluster with its operator's key", {
        details: { reason: 'operator' },
      })
    this.verified.add(latin1(args))
  }
}
