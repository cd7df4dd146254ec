/** An encrypted cluster under virtual time, with an administrator who rotates its authority. */
import { Identity } from '../../../src/client/index.ts'
import type { IdentityContent } from '../../../src/client/index.ts'
import { RotationCalls } from '../../../src/client/rotation.ts'
import type { NodeOptions } from '../../../src/node/index.ts'
import { codeOf } from '../auth/users.ts'
import { BftWorld, certificates, encrypted } from './bft-world.ts'
import type { Member } from './bft-world.ts'

export class RotationWorld extends BftWorld {
  nodes: Member[] = []
  calls!: RotationCalls
  admin!: Identity

  /** Forms an encrypted cluster with a connected administrator. */
  async start(names: string[], options: NodeOptions = {}): Promise<Member[]> {
    this.usual = { consensus: 'raft', ...encrypted, ...options }
    this.nodes =
      names.length === 4 ? await this.found({ ...encrypted, ...options }) : ((await this.form(...names)) as Member[])
    this.admin = await this.person('admin')
    this.calls = new RotationCalls(await this.client(names, { identity: this.admin }))
    return this.nodes
  }

  person(user: string): Promise<Identity> {
    return this.identity(this.nodes[0], { user, role: 'root' })
  }

  copy(content: IdentityContent, ports: object = {}): Identity {
    return new Identity(content, { certificates, wallMs: () => this.time.wallMs(), ...ports })
  }

  /** Connects, writes and closes. Returns `ok`, or the code of the error. */
  visit(identity: Identity, at = 'a'): Promise<string> {
    return codeOf(
      this.client([at], { identity }).then(async (client) => {
        await client.store.put('k', 'v')
        await client.close()
      }),
    )
  }

  async outstanding(): Promise<string[]> {
    await this.calls.follow(this.admin)
    return (await this.calls.status()).outstanding.map(({ user }) => user)
  }

  async finish(force = false): Promise<void> {
    await this.calls.follow(this.admin)
    const { epoch } = await this.calls.status()
    await this.calls.switch(epoch, force)
    await this.calls.retire(epoch)
    await this.pass(100)
  }

  async rotate(force = false): Promise<void> {
    await this.calls.begin()
    await this.finish(force)
  }
}
