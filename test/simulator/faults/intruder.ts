/**
 * The simulated intruder, which tries to enter an encrypted virtual cluster or to intercept its members' links. It has
 * a valid identity of its own, and also uses captured hellos of members and expired or revoked certificates.
 */
import { decodeHandshake, encodeHello, linkMessage, protocolVersions } from '../../../net/index.ts'
import type { Encryption, Hello } from '../../../net/index.ts'
import { isNitroError } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { IdentityContent } from '../../../src/client/index.ts'
import { nodeKeys } from '../../../src/disk/index.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import type { Life } from '../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { socketTransport } from '../../../src/testing/runtime/socket.ts'
import { withDates } from '../../../src/testing/ports/certificates.ts'
import { identityOf, newIdentity } from '../../../src/testing/cluster/client-identities.ts'
import { intercept } from './man-in-the-middle.ts'
import type { InterceptedFrame } from '../checkers/trust/frames.ts'

const name = 'thief'
const port = 7400
const addressOf = (member: string): string => `${member}:${port}`
const patienceMs = 2_000
const dayMs = 86_400_000
const seedBytes = 32

/** The credential that the intruder presents when it connects as a client. */
export type Credential = 'plain text' | 'an ended certificate' | 'a revoked certificate'

export class Intruder {
  private readonly cluster: Cluster
  private readonly random: SeededRandom
  private readonly life: Life
  private identity: IdentityContent | undefined
  /** The hellos of members, by name. */
  private readonly hellos = new Map<string, Hello>()
  private ways = 0

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.random = cluster.random.split(name)
    this.life = new VirtualProcess(name, cluster.time).begin()
  }

  private get ports(): Omit<Parameters<typeof newIdentity>[4], 'holderMs'> {
    const { cluster, life, random } = this
    const log = { name, trace: cluster.trace, nowMs: () => cluster.time.nowMs }
    const transport = socketTransport(cluster.network.transport(name), life, log)
    return { clock: life.clock, scheduler: life.scheduler, random, transport }
  }

  /** The intruder's own, legitimately issued identity. */
  private async own(): Promise<IdentityContent> {
    return (this.identity ??= await newIdentity(this.cluster, name, this.life, this.random, this.ports))
  }

  /** Runs an attempt in the background and ignores the product's errors. A later fault tries again. */
  private attempt(work: () => Promise<void>): void {
    work().catch((error: unknown) => {
      if (!isNitroError(error)) throw error
    })
  }

  /** Intercepts the route between two machines, until the function passed to `begun` is called. */
  intercept(from: string, to: string, begun: (leave: () => void) => void): void {
    this.attempt(async () => begun(await this.between(from, to)))
  }

  private async between(from: string, to: string): Promise<() => void> {
    const { network, checkers } = this.cluster
    const passed = (what: InterceptedFrame): void => {
      this.keep(what)
      checkers.passed(what)
    }
    const middle = `${name}-${++this.ways}`
    const encryption = await this.encryption()
    return intercept({ network, name: middle, from, to, address: addressOf(to), port, encryption, passed })
  }

  private async encryption(): Promise<Encryption> {
    const { credentials } = identityOf(await this.own(), this.life, this.random)
    return {
      accepts: () => 'also',
      dials: () => 'never',
      own: () => credentials,
      listener: () => ({ ...credentials, authorities: [] }),
    }
  }

  private keep({ frame }: InterceptedFrame): void {
    if (frame[0] !== 0) return
    const read = decodeHandshake(frame, { protocolMin: protocolVersions.min, protocolMax: protocolVersions.max })
    if (read.kind === 'hello' && read.hello.role === 'peer') this.hellos.set(read.hello.name, read.hello)
  }

  /**
   * Impersonates a member, with its hello but without its private keys. Returns false if no member's hello has been
   * captured yet.
   */
  impersonate(to: string): boolean {
    const known = [...this.hellos.values()].filter((one) => one.name !== to && one.channel !== 'client')
    if (known.length === 0) return false
    this.attempt(() => this.say(this.random.pick(known), to))
    return true
  }

  private async say(hello: Hello, to: string): Promise<void> {
    const { cluster, random } = this
    const transport = cluster.network.transport(name, await this.encryption())
    const link = await transport.dial(addressOf(to), { timeoutMs: patienceMs })
    const message = linkMessage({ hello, security: link.security, hasDialed: true })
    const signature = nodeKeys.pair(random.bytes(seedBytes)).sign(message)
    link.start({
      frame(frame) {
        cluster.checkers.passed({ from: to, to: hello.name, frame, isPretended: true })
        link.close()
      },
      close: () => undefined,
    })
    link.send(encodeHello({ ...hello, signature }))
  }

  /** Tries to connect and read as a client. The checkers observe the member's side of the link. */
  enter(to: string, shown: Credential): void {
    const { life, ports, random } = this
    this.attempt(async () => {
      const identity = shown === 'plain text' ? undefined : identityOf(await this.old(shown), life, random)
      const options = { endpoints: [addressOf(to)], name, followLeader: false, connectTimeoutMs: patienceMs }
      const client = await connect({ ...options, identity, ports })
      try {
        await client.store.get('stolen', { timeoutMs: patienceMs })
      } finally {
        await client.close()
      }
    })
  }

  private async old(shown: Credential): Promise<IdentityContent> {
    const { cluster, life, random, ports } = this
    if (shown === 'an ended certificate') {
      const own = await this.own()
      const nowMs = life.clock.wallMs()
      return { ...own, certificate: withDates(own.certificate, nowMs - 9 * dayMs, nowMs - 8 * dayMs) }
    }
    const user = `${name} ${random.u32()}`
    const content = await newIdentity(cluster, user, life, random, ports)
    const member = cluster.names.flatMap((one) => cluster.node(one) ?? [])[0]
    await member?.trust.revoke(user, { timeoutMs: patienceMs })
    return content
  }
}
