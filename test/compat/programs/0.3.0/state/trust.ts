/** A person with two identities of which one is revoked, and a secret, in the middle of a rotation of the authority. */
import { join } from 'node:path'
import { connect } from 'nitrostate'
import { print, printVarying } from '../../0.2.0/engine/output.ts'
import { command } from '../command.ts'
import { outcomeOf } from '../outcome.ts'
import type { Subject } from './subject.ts'

const devices = ['laptop', 'phone']

export const trust: Subject = {
  async write({ node, app, dataDir, directory }) {
    await app.settings().set('before', 'a secret from before the rotation', { secret: true })
    for (const device of devices) {
      const { invite } = await node.trust.invite({ user: 'ada', role: 'root', ttlMs: 3_600_000 })
      await command(`login ${invite} --identity`, join(directory, device))
    }
    await node.trust.revokeDevice('ada', (await node.trust.devices('ada'))[1]?.id ?? '')
    await command('trust rotate --timeout 1m --data-dir', dataDir)
    await app.settings().set('during', 'a secret from the rotation', { secret: true })
  },

  async read({ node, app }) {
    print('secrets', await app.settings().get())
    printVarying('authority', (await node.trust.status()).trust)
    for (const { kind, invite, isRevoked } of await node.trust.devices('ada'))
      print('device', { kind, invite, isRevoked })
  },

  async extend({ dataDir, directory }) {
    for (const device of devices) print(device, await outcomeOf(useIdentity(join(directory, device))))
    await command('trust rotate --finish --force --timeout 1m --data-dir', dataDir)
  },
}

async function useIdentity(identity: string): Promise<void> {
  await using client = await connect({ identity, timeoutMs: 60_000 })
  await client.store.get('users/ada')
}
