/**
 * Makes and answers calls between replicas that need not know each other. Both ends prove the join secret in their hellos,
 * by a MAC over the TLS channel binding and their role, so a proof can be neither replayed nor reflected.
 */
import { NitroError, asNitroError, concatBytes, emptyBytes, sameSecret, utf8 } from '../../../base/index.ts'
import { clientHello, joinProofBytes, linkMessage } from '../../../net/index.ts'
import type { Hello, OtherEnd, Session } from '../../../net/index.ts'
import { nodeSecrets } from '../../disk/index.ts'
import { onAbort } from '../../waiting/index.ts'
import { decodeCall, encodeReply, frameKinds } from '../../wire/index.ts'
import type { Call, CallValue } from '../../wire/index.ts'
import { callOnce, memberCallName } from '../members/calls.ts'
import type { ParamsFor } from '../members/calls.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

/** The refusal of a member without `discover`. Only this text tells it from that of another secret. */
export const withoutDiscover = 'it was started without discover'
const callTimeoutMs = 3_000
/** Keeps these proofs apart from founding proofs, in case both secrets are the same. */
const purpose = utf8('nitrostate join')

export class SecretCalls {
  private readonly ports: ReplicaPorts
  private readonly startId: Uint8Array
  private readonly secrets: readonly Uint8Array[]
  private readonly stopping: AbortSignal

  constructor(ports: ReplicaPorts, startId: Uint8Array, secrets: readonly Uint8Array[], stopping: AbortSignal) {
    this.ports = ports
    this.startId = startId
    this.secrets = secrets
    this.stopping = stopping
  }

  call(address: string, method: string, params: ParamsFor): Promise<CallValue> {
    const { ports, startId } = this
    const prove = (own: OtherEnd): Hello => this.prove(own)
    const verify = (other: OtherEnd): NitroError | undefined => this.verify(other)
    const ending = new AbortController()
    const detach = onAbort(this.stopping, () => ending.abort())
    const target = { ports, startId, address, timeoutMs: callTimeoutMs, signal: ending.signal, prove, verify }
    return callOnce(target, method, params).finally(detach)
  }

  /** Returns this replica's hello for a caller, or the reason to refuse it. */
  answer(other: OtherEnd): Hello | NitroError {
    const hello = clientHello(memberCallName, this.startId)
    return this.verify(other) ?? this.prove({ hello, security: other.security, hasDialed: false })
  }

  /** Answers the call of a session that {@link answer} has accepted. */
  serve(session: Session, handle: (call: Call) => Promise<CallValue>): void {
    const timer = this.ports.scheduler.after(2 * callTimeoutMs, () => session.close())
    session.start({
      message(kind, payload) {
        if (kind !== frameKinds.call) return session.close()
        const call = decodeCall(payload)
        const { id } = call
        void handle(call)
          .then((value) => encodeReply({ id, ok: true, value }))
          .catch((error: unknown) => encodeReply({ id, ok: false, error: asNitroError(error) }))
          .then((reply) => session.send(frameKinds.reply, reply))
      },
      close: () => timer.cancel(),
    })
  }

  private prove(own: OtherEnd): Hello {
    return { ...own.hello, joinProofs: concatBytes(this.proofsOf(own)) }
  }

  private verify(other: OtherEnd): NitroError | undefined {
    const { joinProofs = emptyBytes } = other.hello
    if (joinProofs.length === 0) return new NitroError('PermissionDenied', withoutDiscover)
    const expected = this.proofsOf(other)
    for (let at = 0; at < joinProofs.length; at += joinProofBytes) {
      const given = joinProofs.subarray(at, at + joinProofBytes)
      if (expected.some((proof) => sameSecret(proof, given))) return undefined
    }
    return new NitroError('PermissionDenied', 'it has another joinSecret')
  }

  private proofsOf(end: OtherEnd): readonly Uint8Array[] {
    if (end.security === undefined) return []
    const message = concatBytes([purpose, linkMessage(end)])
    return this.secrets.map((secret) => (this.ports.secrets ?? nodeSecrets).mac(secret, message))
  }
}
