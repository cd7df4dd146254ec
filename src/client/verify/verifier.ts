/**
 * Implements `connect({ verify })`: an engine that signs commands and linearizable reads, and accepts only answers with a
 * receipt. Watches, `committed` reads and control calls stay on the client's own connection, which this class steers away
 * from the members that it doubts.
 */
import { NitroError, emptyBytes, isNitroError } from '../../../base/index.ts'
import type { Auth, Engine, ReadOptions, RequestOptions, Trust } from '../../api/index.ts'
import type { ProofPorts } from '../../proofs/index.ts'
import type { StoreEngine } from '../../store/index.ts'
import { atMost, inTime } from '../../waiting/index.ts'
import { needsNewestState } from '../../wire/index.ts'
import type { Connector } from '../connector.ts'
import { signedAuth } from '../login/signed-auth.ts'
import { signedTrust } from '../login/signed-trust.ts'
import type { SignedTrustPorts } from '../login/signed-trust.ts'
import type { Signer } from '../login/signer.ts'
import type { ClientSettings } from '../options.ts'
import { FrameSender } from './frame-sender.ts'
import { submitFuelOrder } from './fuel-order.ts'
import { LightClient } from './light-client.ts'
import { MemberLinks, flagIsOff } from './member-links.ts'
import type { MemberLink } from './member-links.ts'
import { SessionlessRequests } from './signed-requests.ts'
import { SignedSession } from './signed-session.ts'
import { WaitingReads } from './waiting-reads.ts'

/** How long a member may take to log the client in. */
const loginMs = 3_000
/** Many waits may doubt the same member at once. They must not drive the client from the next member, too. */
const moveEveryMs = 2_000
const closeMs = 1_000

/** What differs between Node and browsers. */
export interface VerifierPorts {
  readonly proofs: ProofPorts
  /** Undefined if modules cannot be validated here. */
  readonly loadDeploys?: () => Promise<typeof import('./deploys.ts')>
}

export interface VerifierOptions extends VerifierPorts {
  readonly signer: Signer
  readonly clusterId: Uint8Array
}

/** The parts of the client that the verifier acts on. */
interface Attached {
  readonly connector: Connector
  /** Called when so many nodes belong to another cluster that an honest one does. */
  readonly replaced: (refusal: NitroError) => void
}

export class Verifier {
  /** The settings for the client's own connection. */
  readonly settings: ClientSettings
  private readonly options: VerifierOptions
  private readonly links: MemberLinks
  private readonly light: LightClient
  private readonly sender: FrameSender
  private readonly requests: SessionlessRequests
  private readonly session: SignedSession
  private client: Attached | undefined
  private movedAtMs = -Infinity
  /** Lets {@link ready} look again. */
  private changed: () => void = () => undefined

  /** Begins to connect to the members. */
  constructor(given: ClientSettings, options: VerifierOptions) {
    const { clusterId, signer } = options
    const settings = { ...given, verifiedClusterId: clusterId }
    this.options = options
    const links = new MemberLinks(settings, (link) => this.linkChanged(link))
    this.links = links
    const minEpoch = Math.max(given.verify?.minEpoch ?? 0, signer.epoch ?? 0)
    const changed = (): void => {
      this.sender.wake()
      this.changed()
    }
    const light = new LightClient({ ...options, settings, links, minEpoch, changed })
    this.light = light
    const left = (address: string): void => void this.client?.connector.avoid(address)
    const sender = new FrameSender({ ...options, settings, links, light, left })
    this.sender = sender
    const common = { ...given.ports, defaultTimeoutMs: given.timeoutMs, sender, onReceipt: given.verify?.onReceipt }
    this.requests = new SessionlessRequests(common)
    this.session = new SignedSession(common)
    this.settings = { ...settings, endpoints: links.addresses }
  }

  attach(client: Attached): void {
    this.client = client
  }

  private linkChanged(link: MemberLink): void {
    const { light, links } = this
    light.linkChanged(link)
    this.sender.wake()
    this.changed()
    const refusal = links.refusal(light.faulty)
    if (refusal?.code === 'WrongCluster') this.client?.replaced(refusal)
  }

  /**
   * Resolves when the members are known, and a verified read has shown that they know the key. Throws `ProtocolMismatch`,
   * `UnsupportedVersion`, `AuthFailed`, a refusal that enough members give, `Unavailable`, or the signal's reason.
   */
  async ready(): Promise<void> {
    const { connectTimeoutMs, ports, signal } = this.settings
    const untilMs = ports.clock.monotonicMs() + connectTimeoutMs
    await inTime(ports.scheduler, connectTimeoutMs, this.membersKnown(), signal, () => this.unavailable())
    const { signer } = this.options
    if (signer.isInvite === true) return
    const timeoutMs = Math.max(1, untilMs - ports.clock.monotonicMs())
    try {
      await this.requests.query('nitro signed', 'rule', emptyBytes, { signal, timeoutMs })
    } catch (error) {
      if (signal?.aborted === true || !isNitroError(error)) throw error
      if (error.code === 'AuthFailed' && error.details['reason'] === 'key') throw unknownKey(signer, error)
      if (this.sender.lastFailure?.code === 'UnknownProgram') throw flagIsOff(error)
      throw error.code === 'Timeout' ? this.unavailable() : error
    }
  }

  private membersKnown(): Promise<void> {
    const { light, links, settings } = this
    return new Promise((resolve, reject) => {
      this.changed = () => {
        const refusal = links.refusal(light.faulty)
        if (light.trusted !== undefined) resolve()
        else if (refusal !== undefined) reject(refusal)
        else if (settings.failFast && links.all.every((link) => link.hasFailed && link.connection === undefined))
          reject(this.unavailable())
      }
      this.changed()
    })
  }

  private unavailable(): NitroError {
    const { light, sender } = this
    const lines = [...light.problems, ...(sender.lastFailure === undefined ? [] : [sender.lastFailure.message])]
    const what = light.trusted === undefined ? 'no node has proven who the members are' : 'no member has sent a receipt'
    const details = { endpoints: lines }
    return new NitroError('Unavailable', [what, ...lines].join('; '), { details, cause: sender.lastFailure })
  }

  /** Bounds a login on the client's own connection, which a member could otherwise drag out. */
  limitLogin(login: Promise<void>): Promise<void> {
    const late = (): NitroError => new NitroError('Timeout', `no login within ${loginMs} ms`, { executed: 'no' })
    return inTime(this.settings.ports.scheduler, loginMs, login, undefined, late)
  }

  /** Prefers other members to this one from now on. */
  doubt(address: string): void {
    this.links.doubt(address, 1)
  }

  /** Moves the client's own connection, and so its watches, to another member. */
  doubtWatches(): void {
    const nowMs = this.settings.ports.clock.monotonicMs()
    const connector = this.client?.connector
    if (connector === undefined || nowMs < this.movedAtMs + moveEveryMs) return
    this.movedAtMs = nowMs
    const { endpoint } = connector
    this.doubt(endpoint)
    connector.avoid(endpoint)
  }

  /** Returns the engine that verifies. Watches and `committed` reads go to `single`. */
  over(single: Engine): Required<StoreEngine> {
    const { requests, session, settings } = this
    const explained = (error: unknown): never => {
      throw this.explain(error)
    }
    const verified: Engine['query'] = (...request) => requests.query(...request).catch(explained)
    const reads = new WaitingReads({ ...this.options, settings, verified, single: (...all) => single.query(...all) })
    const engine: Required<StoreEngine> = {
      watch: (request, listener) => single.watch(request, listener),
      commandAs: (...request) => session.command(...request).catch(explained),
      command: async (program, method, args, options) => {
        if (program === 'session' || (program === 'nitro trust' && method === 'redeem'))
          return requests.command(program, method, args, options).catch(explained)
        if (program === 'nitro cluster' && method === 'setFuel') return submitFuelOrder(single, verified, args, options)
        const isDeploy = program === 'nitro modules' && method === 'deploy'
        const prepared = isDeploy ? await this.prepare(method, args, engine, options) : args
        return session.command(program, method, prepared, options).catch(explained)
      },
      query: async (program, method, args, options?: ReadOptions) => {
        // That engine also refuses a level that is misspelt.
        if (!needsNewestState(options)) return single.query(program, method, args, options)
        if (program === 'nitro streams' && method === 'read') return reads.stream(args, options)
        if (program === 'nitro draws') return reads.draw(method, args, options)
        if (program === 'nitro modules' && method === 'check') return this.prepare(method, args, engine, options)
        return verified(program, method, args, options)
      },
    }
    return engine
  }

  /** Returns `auth` and `trust` as signed commands. `engine` comes from {@link over}. */
  management(
    engine: Engine,
    byCalls: { readonly auth: Auth; readonly trust: Trust },
    authority: SignedTrustPorts['authority'],
  ): typeof byCalls {
    const { random } = this.settings.ports
    const cluster: SignedTrustPorts['cluster'] = () => {
      const { trusted } = this.light
      const members = trusted?.tableOf(trusted.newest)?.members.map(({ address }) => address) ?? []
      const given = this.links.all.filter(({ isGiven }) => isGiven).map(({ address }) => address)
      const isAtMember = given.some((address) => members.includes(address))
      const endpoints = isAtMember ? members : given
      return { clusterId: this.options.clusterId, epoch: trusted?.newest ?? 0, endpoints }
    }
    return {
      auth: signedAuth(engine, byCalls.auth, random),
      trust: signedTrust({ engine, byCalls: byCalls.trust, random, authority, cluster }),
    }
  }

  private async prepare(
    method: 'deploy' | 'check',
    args: Uint8Array,
    engine: Engine,
    options: RequestOptions | undefined,
  ): Promise<Uint8Array> {
    const { loadDeploys } = this.options
    if (loadDeploys === undefined) {
      const message = 'a web page with verify cannot validate a module: deploy it from Node or the command line'
      throw new NitroError('InvalidArgument', message)
    }
    const { prepareModule } = await loadDeploys()
    return prepareModule(method, args, { engine, ports: this.settings.ports, options })
  }

  /** Adds to a timeout why no receipt came, and to a refusal of the key what to do. */
  private explain(error: unknown): unknown {
    if (!isNitroError(error)) return error
    if (error.code === 'AuthFailed' && error.details['reason'] === 'key') return unknownKey(this.options.signer, error)
    if (error.code !== 'Timeout' || error.cause !== undefined) return error
    const cause = this.unavailable()
    return new NitroError('Timeout', `${error.message}: ${cause.message}`, { executed: error.executed, cause })
  }

  async close(): Promise<void> {
    this.requests.close()
    this.session.close()
    await atMost(this.settings.ports.scheduler, closeMs, Promise.all([this.sender.close(), this.light.close()]))
    await this.links.close()
  }
}

function unknownKey({ user }: Signer, cause: NitroError): NitroError {
  const message = `the cluster does not know this key of ${user}: it was revoked, or never added; use a new invite`
  return new NitroError('AuthFailed', message, { details: cause.details, executed: cause.executed, cause })
}
