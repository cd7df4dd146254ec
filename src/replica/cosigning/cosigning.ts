/**
 * Co-signed commands: where Raft trusts its leader, BFT wants the signatures of f + 1 members, so that an honest member
 * has checked the command. A feature calls {@link Cosigning.serve} on every member, and {@link Cosigning.run} on one.
 *
 *   asker      signs, and asks all other members
 *   signers    check the command against their own state, and sign (`cosigner.ts`)
 *   asker      submits `system.cosigned` with the first f + 1 valid signatures, in a batch of its own
 *   voters     verify the signatures (`../simplex/cosigned-verdict.ts`)
 *   machine    runs the command, unless members or state have changed since (`execution/dispatch/cosigned.ts`)
 */
import { ByteWriter, NitroError, memberFrames } from '../../../base/index.ts'
import {
  decodeResult,
  encodeCommand,
  encodeCosigned,
  maxCommandBytes,
  membersVersionOf,
  signedBatchesFlag,
  stateVersionOf,
} from '../../../execution/index.ts'
import type { Command, Cosigned, CosignedMethod } from '../../../execution/index.ts'
import { Wakeup } from '../../waiting/index.ts'
import type { CosigningPorts } from '../commands/ordering.ts'
import { memberById } from '../members/configuration.ts'
import type { Peers } from '../members/peers.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { FrameHandlers, MemberPart } from '../part/member-part.ts'
import { Cosigner } from './cosigner.ts'
import type { CosignCheck, CosignerOptions } from './cosigner.ts'
import { decodeCosignFrame, encodeCosignFrame } from './frames.ts'
import type { CosignAnswer, CosignRequest } from './frames.ts'
import { cosignedText, signersNeeded } from './signatures.ts'

export interface CosigningOptions extends CosignerOptions, CosigningPorts {
  readonly peers: Pick<Peers, 'nameOf' | 'send'>
}

/** The answers to one request. Only the first answer of each member counts. */
interface Collection {
  readonly awaited: Set<number>
  readonly answers: (CosignAnswer & { readonly from: number })[]
  readonly wakeup: Wakeup
}

/** How long the others may still sign once only f of them, who may all be Byzantine, have not answered. */
const afterRefusalsMs = 2_000

/** Undefined on Raft. */
export function cosigningOf(
  { failed, memberStatus, ordering, peers, ports }: MemberContext,
  divergence: { readonly refusal: NitroError | undefined },
): Cosigning | undefined {
  const options = { memberStatus, ports, peers, refusal: () => divergence.refusal, damaged: failed }
  return ordering.cosigning && new Cosigning({ ...ordering.cosigning, ...options })
}

export class Cosigning implements MemberPart {
  readonly frames: FrameHandlers = { [memberFrames.cosign]: (from, payload) => this.message(from, payload) }
  private readonly options: CosigningOptions
  private readonly cosigner: Cosigner
  private readonly collections = new Map<number, Collection>()
  private nextId: number | undefined

  constructor(options: CosigningOptions) {
    this.options = options
    this.cosigner = new Cosigner(options)
  }

  /** Sets the check by which this member signs other members' commands. Until then it refuses them. */
  serve(method: CosignedMethod, check: CosignCheck): void {
    this.cosigner.serve(method, check)
  }

  /**
   * Has a command signed, ordered and applied. **The caller must have checked it against the present state**, because
   * this member's own signature counts. Throws `Unavailable` if too few members sign within `timeoutMs`, `Conflict` if
   * members or state have changed meanwhile, `Overloaded`, and the errors of the method.
   */
  async run(method: CosignedMethod, args: Uint8Array, timeoutMs: number): Promise<void> {
    const { configuration, halted, machine } = this.options.memberStatus
    if (halted || machine?.activation.flagOn(signedBatchesFlag) !== true || this.options.refusal() !== undefined)
      throw new NitroError('Unavailable', 'this member cannot sign commands now')
    const membersVersion = membersVersionOf(configuration)
    const command = { method, membersVersion, stateVersion: stateVersionOf(machine, method, args), args }
    const signatures = await this.collect({ appliedIndex: machine.appliedIndex, command }, timeoutMs)
    await this.runAlone({ program: 'system', method: 'cosigned', args: encodeCosigned({ ...command, signatures }) })
  }

  /** Has a command of this member ordered and applied, in a batch of its own. Throws the errors of the method. */
  async runAlone(command: Pick<Command, 'program' | 'method' | 'args'>): Promise<void> {
    const writer = new ByteWriter(command.args.length + 64)
    encodeCommand(writer, command)
    const result = decodeResult(await this.submit(writer.take()))
    if (!result.ok) throw result.error
  }

  private submit(command: Uint8Array): Promise<Uint8Array> {
    if (command.length > maxCommandBytes)
      throw new NitroError('RequestTooLarge', `a command of ${command.length} bytes`)
    return new Promise((resolve, reject) => {
      this.options.submit(command, { completed: (_, result) => resolve(result), failed: (_, error) => reject(error) })
    })
  }

  private async collect(request: CosignRequest, timeoutMs: number): Promise<Cosigned['signatures']> {
    const { memberStatus, peers, ports } = this.options
    // Ids start at random, so that an answer to this member's previous process does not use up its sender's answer.
    this.nextId ??= ports.random.u32()
    const id = this.nextId++
    const frame = encodeCosignFrame({ id, ...request })
    const asked = memberStatus.configuration.confState.voters.filter(
      (to) => to !== memberStatus.selfId && peers.send(to, 'bulk', memberFrames.cosign, frame),
    )
    const collection = { awaited: new Set(asked), answers: [], wakeup: new Wakeup(ports.scheduler) }
    this.collections.set(id, collection)
    try {
      return await this.awaitSignatures(request, collection, timeoutMs)
    } finally {
      this.collections.delete(id)
    }
  }

  private async awaitSignatures(
    { command }: CosignRequest,
    { answers, awaited, wakeup }: Collection,
    timeoutMs: number,
  ): Promise<Cosigned['signatures']> {
    const { memberStatus, peers, ports, sign, verify } = this.options
    const { configuration, selfId } = memberStatus
    const needed = signersNeeded(configuration)
    const text = cosignedText(ports.crypto, configuration.clusterId, command)
    const signatures = [{ signer: selfId, signature: sign(text) }]
    const refusals: string[] = []
    let untilMs = ports.clock.monotonicMs() + timeoutMs
    while (signatures.length < needed) {
      const answer = answers.shift()
      const nowMs = ports.clock.monotonicMs()
      if (answer !== undefined) {
        const keys = memberById(configuration, answer.from)?.keys
        if ('signature' in answer && keys !== undefined && verify(keys, text, answer.signature))
          signatures.push({ signer: answer.from, signature: answer.signature })
        else refusals.push(`${peers.nameOf(answer.from)}: ${'refusal' in answer ? answer.refusal : 'wrong signature'}`)
        if (refusals.length >= needed && awaited.size < needed) untilMs = Math.min(untilMs, nowMs + afterRefusalsMs)
      } else if (memberStatus.halted || nowMs >= untilMs || signatures.length + awaited.size < needed) {
        const reasons = [...refusals, ...[...awaited].map((id) => `${peers.nameOf(id)}: no answer`)].join('; ')
        throw new NitroError('Unavailable', `too few members sign the ${command.method} (${reasons || 'no links'})`)
      } else await wakeup.sleep(untilMs - nowMs)
    }
    return signatures
  }

  /** Handles a peer's request or answer. Throws `MalformedFrame`. */
  message(from: number, payload: Uint8Array): void {
    const frame = decodeCosignFrame(payload)
    const { id } = frame
    if (!('command' in frame)) return this.answered(id, from, frame)
    const reply = (answer: CosignAnswer): boolean =>
      this.options.peers.send(from, 'control', memberFrames.cosign, encodeCosignFrame({ id, ...answer }))
    void this.cosigner.answer(from, frame).then(reply)
  }

  private answered(id: number, from: number, answer: CosignAnswer): void {
    const collection = this.collections.get(id)
    if (collection?.awaited.delete(from) !== true) return
    collection.answers.push({ ...answer, from })
    collection.wakeup.notify()
  }

  linkChanged(peer: number, isUp: boolean): void {
    if (isUp) return
    for (const id of this.collections.keys()) this.answered(id, peer, { refusal: 'its link was lost' })
  }

  halt(): void {
    for (const { wakeup } of this.collections.values()) wakeup.notify()
  }
}
