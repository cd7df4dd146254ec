/**
 * Creates the users of the Yjs benchmark. They log in with device keys, because hashing a thousand passwords would take
 * minutes.
 */
import { join } from 'node:path'
import { connect } from '../../src/client/index.ts'
import { deviceKeysIn } from '../../src/identity/index.ts'
import type { NitrostateTarget } from '../cluster/nitrostate.ts'

export interface Users {
  /** The gateway's invite. */
  readonly invite: string
  readonly tokens: readonly string[]
}

/** Creates `count` users. They and the user `public` may edit the documents under `notes/`. */
export async function makeUsers(cluster: NitrostateTarget, directory: string, count: number): Promise<Users> {
  const { addresses: endpoints, login } = cluster
  const root = await connect({ endpoints, ...login })
  try {
    await root.auth.roleAdd('editors')
    await root.auth.roleGrantPermission('editors', { access: 'readwrite', key: 'notes/', rangeEnd: 'notes0' })
    await root.trust.invite({ user: 'public', role: 'editors' })
    const tokens: string[] = []
    while (tokens.length < count) {
      const user = `editor${tokens.length}`
      const { invite } = await root.trust.invite({ user, role: 'editors' })
      const device = deviceKeysIn(join(directory, user))
      const client = await connect({
        endpoints: [root.endpoint],
        encryption: login.identity?.encryption,
        device,
        invite,
      })
      tokens.push(client.token ?? '')
      await client.close()
    }
    return { tokens, invite: (await root.trust.invite({ service: 'nitro/gateway' })).invite }
  } finally {
    await root.close()
  }
}
