/**
 * Proves the keys of BFT members on plain links, where there is no channel binding to sign.
 *
 *   dialer                                   acceptor
 *     | hello with a challenge ----------------> |
 *     | <---------------- hello with a challenge |
 *     | <---------- proof      proof ----------> |   each side uses the link once it has verified the other's proof
 *
 * A proof covers the verifier's challenge, so it can't be replayed. It names the verifier, so a member can't relay a proof that it was
 * given. And it says who has dialed, or a member could dial two others, each under the other's name, and exchange their proofs.
 * Only TLS protects from somebody who controls the route between two members.
 *
 * Members prove their keys as soon as both offer the flag `signedBatches`. When the flag comes on, the links of peers that do not offer it
 * are closed, and so only proven links remain.
 */
import { ByteWriter, NitroError, emptyBytes, memberFrames, present } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { signedBatchesFlag } from '../../../execution/index.ts'
import { linkMessage } from '../../../net/index.ts'
import type { Hello, OtherEnd, Session, SessionHandlers } from '../../../net/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { offerOf } from './offers.ts'

export interface KeyProofsOptions {
  readonly ports: Pick<ReplicaPorts, 'logger' | 'random' | 'scheduler'>
  /** False while this member has no state, or builds one from the beginning of the log. */
  readonly knowsFlags: () => boolean
  readonly sign: (message: Uint8Array) => Uint8Array
  readonly verify: (publicKeys: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean
}

const challengeBytes = 16
const proofTimeoutMs = 3_000
/** Bounds what is remembered by name, since a node that waits to join links with peers of any name. */
const namesMax = 1_000

/** Returns the bytes that `prover` signs for `verifier`. */
export function keyProofMessage(prover: Hello, verifier: Hello, hasDialed: boolean): Uint8Array {
  const writer = new ByteWriter(512)
  writer.string('nitrostate key proof')
  writer.blob(verifier.challenge ?? emptyBytes)
  writer.string(verifier.name)
  writer.blob(verifier.incarnation)
  writer.raw(linkMessage({ hello: prover, security: undefined, hasDialed }))
  return writer.take()
}

export class KeyProofs {
  private readonly options: KeyProofsOptions
  private readonly pending = new Map<Session, Timer>()
  /** Whether a peer lacks the flag, as far as it has proven the opposite or answered at its own address. */
  private readonly isOutdated = new Map<string, boolean>()
  /** The names under which a false proof has been logged. */
  private readonly logged = new Set<string>()

  constructor(options: KeyProofsOptions) {
    this.options = options
  }

  /** Adds a challenge to this member's hello. */
  challenge(hello: Hello): Hello {
    return { ...hello, challenge: this.options.ports.random.bytes(challengeBytes) }
  }

  /** Notes a hello that is known to come from the peer that it names. */
  heard(hello: Hello): void {
    if (this.isOutdated.size >= namesMax) this.isOutdated.clear()
    this.isOutdated.set(hello.name, !offersProof(hello))
  }

  /**
   * Checks a member's hello on a plain link; its keys must have been compared with the member table. A member without a state does not
   * know whether the flag is on, and is about to count who vouches for a state. So it believes that a peer is outdated only after it has
   * asked at that peer's address.
   */
  check({ hello, hasDialed }: OtherEnd): NitroError | undefined {
    if (!hasDialed) this.heard(hello)
    if (offersProof(hello)) return hello.keys && hello.challenge ? undefined : unproven(hello)
    if (this.isOutdated.get(hello.name) ?? this.options.knowsFlags()) return undefined
    return new NitroError(
      'Unavailable',
      `${hello.name} does not prove its key, and has not yet confirmed at its address that it can't`,
    )
  }

  isDue({ hello, security }: OtherEnd): boolean {
    return security === undefined && offersProof(hello)
  }

  /** Starts a session, and exchanges proofs on it. `proven` gives `start` the handlers of all further messages, or closes the session. */
  exchange(session: Session, proven: (start: (handlers: SessionHandlers) => void) => void): void {
    const { ports, sign } = this.options
    const local = present(session.local, 'the own hello')
    const late = (): void =>
      session.close(new NitroError('Timeout', `${session.remote.name} has sent no proof of its key`))
    this.pending.set(session, ports.scheduler.after(proofTimeoutMs, late))
    let handlers: SessionHandlers | undefined
    session.start({
      message: (kind, payload) => {
        if (handlers !== undefined) return handlers.message(kind, payload)
        this.settle(session)
        if (kind !== memberFrames.keyProof || !this.isValid(session, local, payload)) return this.refuse(session)
        this.heard(session.remote)
        this.logged.delete(session.remote.name)
        proven((given) => (handlers = given))
      },
      drain: () => handlers?.drain?.(),
      close: (error) => {
        this.settle(session)
        handlers?.close(error)
      },
    })
    session.send(memberFrames.keyProof, sign(keyProofMessage(local, session.remote, !session.hasDialed)))
  }

  private isValid({ hasDialed, remote }: Session, local: Hello, proof: Uint8Array): boolean {
    const message = keyProofMessage(remote, local, hasDialed)
    return remote.keys !== undefined && this.options.verify(remote.keys, message, proof)
  }

  private settle(session: Session): void {
    this.pending.get(session)?.cancel()
    this.pending.delete(session)
  }

  private refuse(session: Session): void {
    const { name: peer } = session.remote
    const error = unproven(session.remote)
    session.close(error)
    if (this.logged.has(peer) || this.logged.size >= namesMax) return
    this.logged.add(peer)
    const facts = { peer, remote: session.remoteAddress, code: error.code, reason: error.message }
    this.options.ports.logger.warn(facts, 'refused a peer')
  }

  close(): void {
    for (const session of this.pending.keys()) {
      this.settle(session)
      session.close()
    }
  }
}

function offersProof(hello: Hello): boolean {
  return offerOf(hello).flags.includes(signedBatchesFlag)
}

function unproven({ name }: Hello): NitroError {
  return new NitroError(
    'CertificateInvalid',
    `${name} does not prove who it is: it lacks the keys that this cluster knows`,
  )
}
