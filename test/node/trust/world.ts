/** Encrypted nodes with real sockets on this machine, in memory, and clients with identities. */
import { systemClock } from '../../../base/index.ts'
import { Identity, connect, enter } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { decodeInvite, nodeCertificates } from '../../../src/identity/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import { playingOldRelease } from '../../support/old-release.ts'

const address = '127.0.0.1:0'

/** Opens nodes and clients, and closes them after the test. */
export class TrustWorld {
  private readonly opened: { close(): Promise<void> }[] = []

  /** Opens a node that encrypts, and waits until its cluster has an authority. */
  async node(options: NodeOptions = {}): Promise<Node> {
    const node = await this.bareNode({ tls: 'on', ...options })
    await until(node, async () => (await node.trust.status()).trust !== '')
    return node
  }

  /** Opens a node without an authority. */
  async bareNode(options: NodeOptions = {}): Promise<Node> {
    const node = await openNode(playingOldRelease({ name: 'n1', listen: address, ...options }))
    this.opened.push(node)
    await node.ready()
    return node
  }

  /** An identity by an invite of that node. */
  async identity(node: Node, wish: { readonly user?: string; readonly service?: string; readonly role?: string }) {
    const { invite } = await node.trust.invite(wish)
    const content = await enter(decodeInvite(invite), nodeCertificates)
    return new Identity(content, { certificates: nodeCertificates, wallMs: () => systemClock.wallMs() })
  }

  async client(node: Node, identity?: Identity): Promise<Client> {
    const client = await connect({ endpoints: [node.address], identity })
    this.opened.unshift(client)
    return client
  }

  async close(): Promise<void> {
    for (const one of this.opened.splice(0)) await one.close()
  }
}

/** Polls until the condition holds, with a linearizable read between attempts. */
export async function until(node: Node, holds: () => Promise<boolean> | boolean): Promise<void> {
  while (!(await holds())) await node.store.get('any')
}
