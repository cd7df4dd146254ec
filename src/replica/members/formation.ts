/**
 * Gets a new node its first configuration, by founding a cluster with its peers or by joining an existing one.
 *
 * `bootstrapStep` makes the founding decisions; this file carries them out on disk and links. Each step is durable
 * before it is announced to peers.
 */
import { NitroError, isBytes, isNitroError, messageOf } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import { pause } from '../../waiting/index.ts'
import type { CallValue } from '../../wire/index.ts'
import { bootstrapStep, peersText } from './bootstrap.ts'
import type { BootstrapFacts } from './bootstrap.ts'
import { callOnce } from './calls.ts'
import { decodeConfiguration } from './configuration.ts'
import type { Configuration, Founder } from './configuration.ts'
import { replacementAdvice } from './membership.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

export class Bootstrap {
  private facts: BootstrapFacts
  private readonly names: readonly string[]
  private readonly logger: Logger
  private readonly saveIntent: (founders: readonly Founder[]) => Promise<void>
  private readonly broadcast: (facts: BootstrapFacts) => void
  private readonly heard = new Map<string, BootstrapFacts>()
  /** Public keys of peers, by name, from their last handshakes. */
  private readonly keys = new Map<string, Uint8Array | undefined>()
  private saving = false
  private settled = false
  private lastWait = ''
  private resolve!: (founders: readonly Founder[]) => void
  private reject!: (error: unknown) => void
  /** Settles with the founding list, or with `IdentityLost`. */
  readonly done: Promise<readonly Founder[]>

  constructor(options: {
    readonly self: Founder
    /** This node's public keys, if the founding list may have them. */
    readonly keys: Uint8Array | undefined
    /** The founding list already on disk; empty when there is none. */
    readonly founders: readonly Founder[]
    readonly peers: Readonly<Record<string, string>>
    /** The public key of the operator who may change the members. */
    readonly operator: Uint8Array | undefined
    /** Digest of the backup the cluster begins with; empty for none. */
    readonly seed: string
    readonly logger: Logger
    /** Makes the founding list durable. */
    readonly saveIntent: (founders: readonly Founder[]) => Promise<void>
    /** Sends the facts to every connected peer. */
    readonly broadcast: (facts: BootstrapFacts) => void
  }) {
    const stage = options.founders.length > 0 ? 'intent' : 'new'
    const { founders, keys, operator, seed, self } = options
    const peers = peersText(options.peers, seed, operator)
    this.facts = { ...self, stage, peers, founders, keys, operator }
    this.names = Object.keys(options.peers)
    this.logger = options.logger
    this.saveIntent = options.saveIntent
    this.broadcast = options.broadcast
    this.done = new Promise((resolve, reject) => {
      this.resolve = resolve
      this.reject = reject
    })
  }

  /** The facts that this node currently announces. */
  get current(): BootstrapFacts {
    return this.facts
  }

  /** What this node is still waiting for, for status and health. */
  get waitingFor(): string {
    return this.lastWait
  }

  /** Records the keys from a peer's handshake; undefined if it has none for a founding list. */
  recordKeys(name: string, keys: Uint8Array | undefined): void {
    this.keys.set(name, keys)
  }

  receive(facts: BootstrapFacts): void {
    this.heard.set(facts.name, { ...facts, keys: this.keys.get(facts.name) })
    this.decide()
  }

  /** Forgets the facts of a peer that can't be reached any more: they may be outdated. */
  forget(name: string): void {
    this.heard.delete(name)
  }

  /** Looks at the known facts and takes the next step, if one is due. */
  decide(): void {
    if (this.settled || this.saving) return
    const step = bootstrapStep(this.facts, this.names, this.heard)
    switch (step.kind) {
      case 'wait': {
        const wait = step.missing.length > 0 ? `${step.why}: ${step.missing.join(', ')}` : step.why
        if (wait !== this.lastWait) this.logger.info({ waiting: wait }, 'waiting to form the cluster')
        this.lastWait = wait
        return
      }
      case 'intend':
        this.saving = true
        this.saveIntent(step.founders).then(
          () => {
            this.saving = false
            this.facts = { ...this.facts, stage: 'intent', founders: step.founders }
            this.broadcast(this.facts)
            this.decide()
          },
          (error: unknown) => this.fail(error),
        )
        return
      case 'form':
        this.settled = true
        this.resolve(step.founders)
        return
      case 'lost':
        this.fail(
          new NitroError('IdentityLost', `${step.why}. ${replacementAdvice(this.facts.name)}`, {
            details: { name: this.facts.name, why: step.why },
          }),
        )
    }
  }

  /** Ends the bootstrap: a peer refused this node for good, or the node is closing. */
  fail(error: unknown): void {
    if (this.settled) return
    this.settled = true
    this.reject(error)
  }
}

/** The cluster's response to a successful join request. */
export interface Admission {
  readonly configuration: Configuration
  readonly id: number
  /** The proof of the configuration, in a BFT cluster. */
  readonly proof: Uint8Array | undefined
}

const callTimeoutMs = 3_000
const roundPauseMs = 500
const permanent: ReadonlySet<string> = new Set([
  'IdentityLost',
  'Removed',
  'WrongCluster',
  'UnsupportedVersion',
  'InviteInvalid',
])

/**
 * Sends join requests to the addresses in turn, until one admits this process or a refusal is final. Joining takes two
 * requests: the first returns the slot (`place`, a raft id), and the second claims it. So a delayed claim of an
 * abandoned process can't take the slot reserved for its successor.
 */
export async function askToJoin(
  ports: ReplicaPorts,
  startId: Uint8Array,
  addresses: readonly string[],
  request: {
    readonly name: string
    readonly incarnation: Uint8Array
    readonly address: string
    readonly target: string
    readonly machine: string
    readonly offer: Uint8Array
    readonly keys?: Uint8Array
    readonly invite?: { readonly number: number; readonly secret: Uint8Array }
  },
  stopped: () => boolean,
  /** On BFT: verifies an admission. If it throws, the next address is tried. A refusal is then final only from all addresses. */
  verifyOnBft?: (admission: Admission) => Promise<Admission>,
): Promise<Admission> {
  const verify = verifyOnBft ?? ((given) => Promise.resolve(given))
  let loggedReason = ''
  const ask = (address: string, place: object): Promise<CallValue> =>
    callOnce({ ports, startId, address, timeoutMs: callTimeoutMs }, 'join', {
      ...request,
      timeoutMs: callTimeoutMs,
      ...place,
    })
  for (;;) {
    const reasons: string[] = []
    let refusals = 0
    for (const address of addresses) {
      if (stopped()) throw new NitroError('Closed', 'the node was closed while joining')
      try {
        const answer = await ask(address, {})
        const { place } = (answer ?? {}) as { place?: unknown }
        return await verify(
          decodeAdmission(typeof place === 'number' ? await ask(address, { place }) : answer, request.name),
        )
      } catch (error) {
        // One such error is not final: a single address may be intercepted, or its member may have just started and
        // have no certificate yet.
        const isFinal = error instanceof NitroError && permanent.has(error.code)
        const isDoubtful = isOtherCluster(error) || verifyOnBft !== undefined
        if (isFinal && (!isDoubtful || ++refusals === addresses.length)) throw error
        if (isNitroError(error, 'EncryptionRequired')) ports.plainRefused?.()
        reasons.push(`${address}: ${messageOf(error)}`)
      }
    }
    // An address that fails is not worth a warning as long as another address admits this process.
    const reason = reasons.join('; ')
    if (reason !== loggedReason) ports.logger.warn({ reason }, 'not admitted yet')
    loggedReason = reason
    await pause(ports.scheduler, roundPauseMs)
  }
}

/** Whether the node at an address failed to prove that it belongs to the invite's cluster. */
function isOtherCluster(error: unknown): boolean {
  return isNitroError(error, 'InviteInvalid') && error.details['reason'] === 'of another cluster'
}

/** Reads the answer to a join request. Throws `MalformedFrame`. */
export function decodeAdmission(answer: unknown, name: string): Admission {
  const { configuration, id, proof } = (answer ?? {}) as { configuration?: unknown; id?: unknown; proof?: unknown }
  if (!isBytes(configuration) || typeof id !== 'number') {
    throw new NitroError('MalformedFrame', `the answer to ${name}'s join request is not an admission`)
  }
  const known = isBytes(proof) ? Uint8Array.from(proof) : undefined
  return { configuration: decodeConfiguration(Uint8Array.from(configuration)), id, proof: known }
}
