/**
 * Keeps the member history of the cluster, by which receipts are checked, and follows the members' addresses.
 *
 * Any one node can prove the history, given the cluster id. But it can leave out the newest epochs, and the members of an
 * earlier epoch could forge receipts for it. So every node is asked: on each new connection, when a receipt names a newer
 * epoch, and at intervals. The history only grows, and the signer stores its newest epoch for the next process.
 */
import { Fields, NitroError, asNitroError, equalBytes, faultyOf, messageOf } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { isUrl, normalEndpoint } from '../../../net/index.ts'
import { Epochs } from '../../proofs/member-history.ts'
import type { ProofPorts } from '../../proofs/index.ts'
import { decodeReply } from '../../wire/index.ts'
import type { Connection } from '../connection.ts'
import type { Signer } from '../login/signer.ts'
import type { ClientSettings } from '../options.ts'
import type { MemberLink, MemberLinks } from './member-links.ts'

/** How long the first request waits for nodes that are silent, once another has sent a history. */
const silentMs = 2_000
const askAgainMs = 30_000
/** The same, while no usable history is known. */
const retryMs = 500

export interface LightClientOptions {
  readonly settings: ClientSettings
  readonly clusterId: Uint8Array
  readonly minEpoch: number
  readonly signer: Signer
  readonly proofs: ProofPorts
  readonly links: MemberLinks
  /** Called when {@link LightClient.trusted} has changed. */
  readonly changed: () => void
}

/** What is known of the node at one link. */
interface Source {
  /** The connection on which a question is open. */
  asking?: Connection | undefined
  /** Whether the open question may be older than the reason for a new one. */
  isStale?: boolean
  /** Its last valid proof. */
  proof?: Uint8Array
  /** The addresses of the founders according to that proof, by their ids. */
  founders?: ReadonlyMap<number, string>
  error?: NitroError | undefined
}

export class LightClient {
  /** The history by which receipts are checked. Undefined until enough nodes were asked, and while it is older than `minEpoch`. */
  trusted: Epochs | undefined
  private readonly options: LightClientOptions
  private known: Epochs | undefined
  private readonly sources = new WeakMap<MemberLink, Source>()
  private silence: Timer | undefined
  private hasWaited = false
  private timer: Timer | undefined
  private storing: Promise<void> = Promise.resolve()
  private isClosed = false

  constructor(options: LightClientOptions) {
    this.options = options
    this.askLater()
  }

  /** How many members may be Byzantine. Without a history, any number may. */
  get faulty(): number {
    return this.known === undefined ? Infinity : faultyOf(this.known.votersOf().length)
  }

  /** Why no history is trusted, for each node. */
  get problems(): readonly string[] {
    const { links, minEpoch } = this.options
    const lines = links.all.flatMap((link) => {
      const { error, proof } = this.sourceOf(link)
      const said = error === undefined ? 'no answer yet' : `${error.code}, ${error.message}`
      return link.problem ?? (proof === undefined ? `${link.address}: ${said}` : [])
    })
    const newest = this.known?.newest ?? Infinity
    return newest < minEpoch ? [`epoch ${minEpoch} is required, and only ${newest} is proven`, ...lines] : lines
  }

  /** Call when a link has connected, or has failed to. */
  linkChanged(link: MemberLink): void {
    this.ask(link)
    this.review()
  }

  askAll(): void {
    for (const link of this.options.links.all) this.ask(link)
  }

  private askLater(): void {
    this.timer?.cancel()
    this.timer = this.options.settings.ports.scheduler.after(this.trusted === undefined ? retryMs : askAgainMs, () => {
      this.askLater()
      this.askAll()
    })
  }

  private sourceOf(link: MemberLink): Source {
    const source = this.sources.get(link) ?? {}
    this.sources.set(link, source)
    return source
  }

  private ask(link: MemberLink): void {
    const { connection } = link
    const source = this.sourceOf(link)
    if (connection === undefined || this.isClosed) return
    source.isStale = source.asking === connection
    if (source.isStale) return
    source.asking = connection
    const ended = (error: NitroError | undefined): void => {
      source.error = error
      if (source.asking === connection) source.asking = undefined
      if (source.isStale === true) this.ask(link)
      this.review()
    }
    const owner = {
      completed: (_tag: number, payload: Uint8Array): void => ended(this.hear(link, source, payload)),
      failed: (_tag: number, error: NitroError): void => ended(error),
    }
    connection.call('memberHistory', {}, owner, 0)
  }

  /** Takes what a reply proves. Returns the error if it proves nothing. */
  private hear(link: MemberLink, source: Source, payload: Uint8Array): NitroError | undefined {
    if (this.isClosed) return undefined
    const { proofs } = this.options
    try {
      const reply = decodeReply(payload)
      if (!reply.ok) return reply.error
      const proof = new Uint8Array(new Fields(reply.value, "the node's answer").bytes('proof'))
      if (source.proof !== undefined && equalBytes(proof, source.proof)) return undefined
      const claimed = Epochs.read(proof, { ...proofs, verify: () => true })
      if (!equalBytes(claimed.clusterId, this.options.clusterId))
        return new NitroError('WrongCluster', 'the history of the members is that of another cluster')
      const epochs = this.known?.extendedBy(proof) ?? Epochs.read(proof, proofs)
      source.proof = proof
      source.founders = new Map(claimed.tableOf(0)?.members.map(({ id, address }) => [id, address]))
      this.take(epochs)
      return undefined
    } catch (error) {
      this.options.links.doubt(link.address, 1)
      return asNitroError(error)
    }
  }

  private take(epochs: Epochs): void {
    const { links, settings } = this.options
    this.known = epochs
    links.learn(new Set(this.addressesIn(epochs).map(({ address }) => address)))
    this.silence ??= settings.ports.scheduler.after(silentMs, () => {
      this.hasWaited = true
      this.review()
    })
  }

  /** The addresses of the newest members. For a founder that has never moved, these are all that the endpoints name. */
  private addressesIn(epochs: Epochs): readonly { readonly address: string; readonly isProven: boolean }[] {
    const claims = this.options.links.all.flatMap((link) => (link.isGiven && this.sourceOf(link).founders) || [])
    const founders = epochs.tableOf(0)?.members ?? []
    return (epochs.tableOf(epochs.newest)?.members ?? []).flatMap(({ id, address }) => {
      const isProven = !founders.some((one) => one.id === id && one.address === address)
      const named = isProven ? [address] : [address, ...claims.flatMap((claim) => claim.get(id) ?? [])]
      return named.flatMap(dialable).map((one) => ({ address: one, isProven }))
    })
  }

  /** Stored addresses become the next process's endpoints. So they are stored only if none is a single node's word. */
  private store(epochs: Epochs): void {
    const { signer, settings } = this.options
    const { newest: epoch } = epochs
    if (epoch <= (signer.epoch ?? -1)) return
    const sure = this.addressesIn(epochs).filter((one) => one.isProven || settings.endpoints.includes(one.address))
    const addresses = [...new Set(sure.map(({ address }) => address))]
    const isWhole = addresses.length >= epochs.votersOf().length && !settings.endpoints.some(isUrl)
    this.storing = this.storing
      .then(() => signer.remember?.({ epoch, endpoints: isWhole ? addresses : undefined }))
      .catch((error: unknown) => settings.logger.warn({ epoch, reason: messageOf(error) }, 'the epoch was not stored'))
  }

  private review(): void {
    const { known, trusted } = this
    if (this.isClosed || known === undefined || known === trusted || known.newest < this.options.minEpoch) return
    if (trusted === undefined && !this.hasWaited && !this.hasHeardEnough(known)) return
    this.trusted = known
    this.store(known)
    this.askLater()
    this.options.changed()
  }

  /** Whether every node has answered or failed, or so many endpoints have answered that only the faulty members can be missing. */
  private hasHeardEnough(epochs: Epochs): boolean {
    const { all } = this.options.links
    const heard = all.filter((link) => link.isGiven && this.sourceOf(link).proof !== undefined)
    if (
      heard.length >= epochs.votersOf().length - this.faulty &&
      heard.every((link) => link.connectionOfMember(epochs))
    )
      return true
    return all.every((link) => {
      const { proof, error, asking } = this.sourceOf(link)
      return (proof ?? error ?? link.refusal) !== undefined || (link.hasFailed && asking === undefined)
    })
  }

  /** Resolves when the newest epoch is stored. */
  close(): Promise<void> {
    this.isClosed = true
    this.timer?.cancel()
    this.silence?.cancel()
    return this.storing
  }
}

/** The address as endpoints are written; none unless it is like `host:port`. */
function dialable(address: string): readonly string[] {
  try {
    const endpoint = normalEndpoint(address)
    return isUrl(endpoint) ? [] : [endpoint]
  } catch {
    return []
  }
}
