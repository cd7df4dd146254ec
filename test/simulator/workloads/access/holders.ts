/** Clients that each hold one credential and stay with one member. They tell the checker what that member allows. */
import { isNitroError } from '../../../../base/index.ts'
import type { Watch } from '../../../../src/api/index.ts'
import { connect, encryptionByName } from '../../../../src/client/index.ts'
import type { ConnectOptions } from '../../../../src/client/index.ts'
import { EndedAccess } from '../../checkers/access/ended-access.ts'
import type { Asker } from '../../checkers/access/ended-access.ts'
import { forbiddenBy } from '../../checkers/access/model.ts'
import type { CredentialKind } from '../../checkers/access/model.ts'
import { identityOf, within } from '../../../../src/testing/cluster/client-identities.ts'
import type { ClientProcess } from '../../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { addressOf } from '../../../../src/testing/cluster/member.ts'
import { simulatedCertificates } from '../../../../src/testing/ports/certificates.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { credentialsOf, keyOf } from './account.ts'
import type { Account } from './account.ts'
import { patienceMs } from './administrator.ts'
import { callRequests, keyRequests } from './requests.ts'
import type { AccessRequest, CallingClient } from './requests.ts'
import { exemptIn } from '../../coverage-table/coverage.ts'

export interface Holder extends Asker {
  readonly account: Account
  readonly client: CallingClient
}

const refusals = /^(AuthFailed|AuthOldRevision|CertificateRevoked|InvalidAuthToken|PermissionDenied|UserEmpty)$/
const openCalls = callRequests.filter(({ need }) => need === 'nobody')
const guardedCalls = callRequests.filter(({ need }) => need !== 'nobody')

export class Holders {
  private readonly cluster: Cluster
  private readonly process: ClientProcess
  private readonly random: SeededRandom
  private readonly checker: EndedAccess
  /** The certificate of the cluster's authority, which clients without an identity trust. */
  private authority: Uint8Array | undefined

  /** Must be made before the members start, so that the checker sees their states. */
  constructor(cluster: Cluster) {
    const { checkers } = cluster
    this.cluster = cluster
    this.process = cluster.guests.client('holders', {})
    this.random = cluster.random.split('requests of holders')
    this.checker = checkers.add(
      new EndedAccess(checkers.reportOf('ended credentials open nothing'), exemptIn(cluster.coverage)),
    )
    checkers.add({
      applied: (_node, _entry, { trust }) => {
        this.authority = trust.authority?.certificate ?? this.authority
      },
    })
  }

  /** Connects to each member that lets the user in, with one credential after the other. */
  async connectAll(account: Account): Promise<Holder[]> {
    const kinds = credentialsOf(account)
    const first = this.random.u32()
    const made = this.cluster.names.map((name, at) => this.connect(account, name, kinds[(first + at) % kinds.length]))
    return (await Promise.all(made)).filter((one) => one !== undefined)
  }

  /** Makes some requests on a new connection. */
  async visit(account: Account, member: string, count: number): Promise<void> {
    const holder = await this.connect(account, member)
    if (holder === undefined) return
    await Promise.all([this.watch(holder), this.ask(holder, count)])
    // This comes last, because some of these calls change the login of the connection.
    await this.send(holder, this.random.pick(openCalls))
    await holder.client.close()
  }

  /** Makes random requests all at once, so that the member gets each before the client reacts to a refusal. */
  async ask(holder: Holder, count: number): Promise<void> {
    const { random } = this
    const calls = guardedCalls.filter(
      ({ isHarmful, need }) => isHarmful !== true || forbiddenBy(holder.endings, holder.credential, need) !== undefined,
    )
    const requests = Array.from({ length: count }, () => random.pick(random.chance(0.25) ? keyRequests : calls))
    await Promise.all(requests.map((request) => this.send(holder, request)))
  }

  /** Watches the user's key until the client closes. */
  async watch(holder: Holder): Promise<void> {
    await this.attempt(holder, { name: 'watch', need: 'key' }, () => {
      const watch = holder.client.store.watch({ key: keyOf(holder.account) })
      void this.follow(holder, watch)
      return within(this.process.life, watch.opened, patienceMs)
    })
  }

  private async follow(holder: Holder, watch: Watch): Promise<void> {
    try {
      for await (const { events } of watch) {
        for (const { entry } of events) this.checker.delivered(holder, Number(entry?.text() ?? 0))
        this.cluster.coverage.hit('access: write delivered to a watch', events.length)
      }
    } catch (error) {
      if (!isNitroError(error)) throw error
    }
  }

  private async connect(account: Account, member: string, kind?: CredentialKind): Promise<Holder | undefined> {
    const credential = kind ?? this.random.pick(credentialsOf(account))
    const asker = { user: account.user, credential, member, endings: account.endings }
    const name = credential === 'password' ? 'auth.authenticate' : 'login'
    const client = await this.attempt(asker, { name, need: credential === 'no login' ? 'nobody' : 'user' }, () =>
      connect({
        endpoints: [addressOf(member)],
        name: account.user,
        followLeader: false,
        failFast: true,
        timeoutMs: patienceMs,
        connectTimeoutMs: patienceMs,
        ...this.loginOf(account, credential),
      }),
    )
    return client && { ...asker, account, client: client as CallingClient }
  }

  private loginOf({ user, password, token, certificate }: Account, kind: CredentialKind): Partial<ConnectOptions> {
    const { life, ports } = this.process
    if (kind === 'certificate') return { ports, identity: certificate && identityOf(certificate, life, this.random) }
    const login = { password: { user, password }, token: { token }, 'no login': {} }[kind]
    if (this.cluster.tls === undefined || this.authority === undefined) return { ...login, ports }
    const certificates = simulatedCertificates(this.random)
    const encryption = encryptionByName(certificates.trustOf(this.authority), certificates)
    const transport = ports.transport.encrypted?.(encryption) ?? ports.transport
    return { ...login, ports: { ...ports, transport } }
  }

  private send(holder: Holder, request: AccessRequest): Promise<unknown> {
    return this.attempt(holder, request, () => request.send(holder.client, holder.account))
  }

  /** Makes a request, and has its outcome checked and counted. Resolves with undefined if it fails. */
  private async attempt<T>(
    asker: Asker,
    { name, need, ownErrors = [] }: Omit<AccessRequest, 'send'>,
    send: () => Promise<T>,
  ): Promise<T | undefined> {
    const { coverage } = this.cluster
    const { credential, endings, member } = asker
    const ending = forbiddenBy(endings, credential, need)
    const { isEmpty = false, revision = Infinity } = this.checker.stateOf(member) ?? {}
    if (ending !== undefined && Number.isFinite(ending.revision) && revision < ending.revision)
      coverage.hit(isEmpty ? 'access: tried at a member with an empty state' : 'access: tried at a lagging member')
    const passed = this.checker.begin(asker, name, need)
    let result: T | undefined
    try {
      result = await send()
    } catch (error) {
      if (!isNitroError(error)) throw error
      if (ending !== undefined && refusals.test(error.code)) coverage.hit(`access: refused with ${credential}`)
      if (!ownErrors.includes(error.code)) return undefined
    }
    passed()
    if (need !== 'nobody' && credential !== 'no login') coverage.hit(`access: allowed with ${credential}`)
    if (need === 'root') coverage.hit('access: call of root allowed')
    return result
  }
}
