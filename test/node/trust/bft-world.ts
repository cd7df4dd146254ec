/** A BFT cluster of four under virtual time, with real certificates and simulated TLS. */
import type { Certificates } from '../../../base/index.ts'
import { encodeTrustArgs } from '../../../execution/index.ts'
import { Identity, connect, enter } from '../../../src/client/index.ts'
import type { Client, ConnectOptions } from '../../../src/client/index.ts'
import { verification } from '../../../src/client/verify/node.ts'
import { decodeInvite, nodeCertificates } from '../../../src/identity/index.ts'
import { issueAuthority, issueTo } from '../../../src/identity/issuing.ts'
import type { NodeOptions } from '../../../src/node/index.ts'
import type { RunningNode } from '../../../src/node/node.ts'
import { operator } from '../signed-members.ts'
import { World } from '../world.ts'

export type Member = RunningNode<[]>

export const names = ['a', 'b', 'c', 'd']
export const encrypted = { tls: 'on', foundingSecret: 'a founding secret of enough characters' } as const

export const certificates: Certificates = {
  ...nodeCertificates,
  async found(startMs, endMs) {
    const { key } = nodeCertificates.newKey()
    return { key, certificate: issueAuthority(key, startMs, endMs) }
  },
  issue: async (authority, template) => issueTo(authority, template),
}

export class BftWorld extends World {
  override certificates = certificates
  private readonly opened: { close(): Promise<void> }[] = []

  override get clientPorts() {
    return { ...super.clientPorts, verification }
  }

  override async open(name: string, options?: NodeOptions): Promise<Member> {
    const node = await super.open(name, options)
    this.opened.push(node)
    return node as Member
  }

  async found(options: NodeOptions = {}): Promise<Member[]> {
    this.usual = { consensus: 'bft', operator, ...options }
    return (await this.form(...names)) as Member[]
  }

  async restart(node: Member, options?: NodeOptions): Promise<Member> {
    await node.close()
    return this.open(node.status().name, options)
  }

  async identity(node: Member, wish: { user?: string; service?: string; role?: string }): Promise<Identity> {
    const { invite } = await node.trust.invite(wish)
    const content = await enter(decodeInvite(invite), certificates, this.clientPorts)
    return new Identity(content, { certificates, wallMs: () => this.time.wallMs() })
  }

  async client(at: readonly string[], options: Partial<ConnectOptions> = {}): Promise<Client> {
    const client = await connect({ endpoints: at.map((name) => `${name}:1`), ports: this.clientPorts, ...options })
    this.opened.unshift(client)
    return client
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of this.opened) await one.close()
    this.stop()
  }
}

/** Sends a command of the trust program without the checks that an honest member makes first. */
export function lie(liar: Member, method: string, args: Parameters<typeof encodeTrustArgs>[0]): Promise<Uint8Array> {
  return liar.auth.ownersEngine.command('nitro trust', method, encodeTrustArgs(args))
}
