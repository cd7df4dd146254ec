/**
 * Answers other members' requests for a signature. Checking a command is costly, and an asker may be Byzantine. So each
 * method checks one request at a time, askers take turns, and each may have only a few requests here.
 */
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import { maxCommandBytes, membersVersionOf, stateVersionOf } from '../../../execution/index.ts'
import type { CosignedCommand, CosignedMethod } from '../../../execution/index.ts'
import { FairQueue, pause } from '../../waiting/index.ts'
import type { Configuration } from '../members/configuration.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { CosignAnswer, CosignRequest } from './frames.ts'
import { cosignedText } from './signatures.ts'

/**
 * Checks the arguments that another member wants signed, which may be any bytes. Resolves with undefined to sign them.
 * To refuse, it resolves with the reason, or rejects. This member has applied at least what the asker had.
 */
export type CosignCheck = (args: Uint8Array, asker: number) => Promise<string | undefined>

export interface CosignerOptions {
  readonly memberStatus: MemberStatus & { readonly configuration: Configuration }
  readonly ports: Pick<ReplicaPorts, 'clock' | 'crypto' | 'random' | 'scheduler'>
  /** Signs as this member. */
  readonly sign: (text: Uint8Array) => Uint8Array
  /** The error for requests while this member's state may be wrong. */
  readonly refusal: () => NitroError | undefined
  /** Called when a check finds damaged state. */
  readonly damaged: (error: unknown) => void
}

interface Service {
  readonly check: CosignCheck
  readonly queue: FairQueue
  /** The number of unanswered requests of each asker. */
  readonly open: Map<number, number>
}

const requestsPerAsker = 4
const catchUpTimeoutMs = 2_000
const pollIntervalMs = 5

export class Cosigner {
  private readonly options: CosignerOptions
  private readonly services = new Map<CosignedMethod, Service>()

  constructor(options: CosignerOptions) {
    this.options = options
  }

  serve(method: CosignedMethod, check: CosignCheck): void {
    const queue = new FairQueue({ scheduler: this.options.ports.scheduler, concurrency: 1, waitingMax: Infinity })
    this.services.set(method, { check, queue, open: new Map() })
  }

  /** Never rejects. */
  async answer(asker: number, { appliedIndex, command }: CosignRequest): Promise<CosignAnswer> {
    const service = this.services.get(command.method)
    if (service === undefined) return { refusal: `it cannot check a ${command.method} yet` }
    if (command.args.length > maxCommandBytes) return { refusal: 'the command is too large' }
    const { check, open, queue } = service
    const count = open.get(asker) ?? 0
    if (count >= requestsPerAsker) return { refusal: 'it is busy with earlier requests' }
    open.set(asker, count + 1)
    try {
      // This waits outside the queue, or an invented index would hold up the other askers.
      await this.reach(appliedIndex)
      return await queue.run(String(asker), () => this.checkAndSign(asker, command, check))
    } catch (error) {
      if (isNitroError(error, 'StateDamaged')) this.options.damaged(error)
      return { refusal: messageOf(error) }
    } finally {
      open.set(asker, (open.get(asker) ?? 1) - 1)
    }
  }

  private async reach(index: number): Promise<void> {
    const { memberStatus, ports } = this.options
    const untilMs = ports.clock.monotonicMs() + catchUpTimeoutMs
    while ((memberStatus.machine?.appliedIndex ?? 0) < index) {
      if (memberStatus.halted || ports.clock.monotonicMs() >= untilMs) throw new NitroError('Unavailable', 'it lags')
      await pause(ports.scheduler, pollIntervalMs)
    }
  }

  private async checkAndSign(asker: number, command: CosignedCommand, check: CosignCheck): Promise<CosignAnswer> {
    const { memberStatus, ports, sign } = this.options
    const refusal = this.whyOutdated(command) ?? (await check(command.args, asker)) ?? this.whyOutdated(command)
    if (refusal !== undefined) return { refusal }
    return { signature: sign(cosignedText(ports.crypto, memberStatus.configuration.clusterId, command)) }
  }

  /** Undefined if this member's state has the versions that a command names. */
  private whyOutdated({ method, membersVersion, stateVersion, args }: CosignedCommand): string | undefined {
    const { configuration, halted, machine } = this.options.memberStatus
    if (halted || machine === undefined || this.options.refusal() !== undefined) return 'it has no usable state'
    if (membersVersion !== membersVersionOf(configuration)) return 'the members have changed'
    return stateVersion === stateVersionOf(machine, method, args) ? undefined : 'the state has changed'
  }
}
