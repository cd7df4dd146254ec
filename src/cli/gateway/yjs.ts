/** The process of a gateway for Yjs. */
import { NitroError, isNitroError } from '../../../base/index.ts'
import { connect } from '../../client/index.ts'
import type { Client } from '../../client/index.ts'
import type { CliContext } from '../context.ts'
import type { Reached } from '../runner/reaching.ts'
import { runProcess } from './process.ts'
import type { ProcessFlags } from './process.ts'

/** Resolves after a request to end. Throws what keeps the gateway from starting. */
export async function runYjsGateway(context: CliContext, flags: ProcessFlags): Promise<void> {
  await mustHaveYjs(() => import('yjs'))
  const { startYjsGateway } = await import('../../gateway/yjs/index.ts')
  await runProcess(context, flags, (options, reached) =>
    startYjsGateway({
      ...options,
      hasIdentity: reached.identity !== undefined,
      connect: (token) => connectFor(reached, token),
    }),
  )
}

/** The peer dependency takes any version, and none tells its number. */
export async function mustHaveYjs(load: () => Promise<object>): Promise<void> {
  const yjs = await load().catch(() => undefined)
  if (yjs !== undefined && 'snapshotContainsUpdate' in yjs && 'createDeleteSet' in yjs) return
  const message =
    `this gateway needs ${yjs === undefined ? 'the package' : 'a recent 13.6 of'} yjs: run "npm install yjs@13" in the project ` +
    'where you type npx, or "npm install -g yjs@13" after a global install'
  throw new NitroError('InvalidArgument', message)
}

/** An editor is the user of its token, or else `public`. The gateway's own client renews the identity for all. */
export async function connectFor({ client, identity, ...known }: Reached, token: string | undefined): Promise<Client> {
  const options = { endpoints: [client.endpoint, ...known.endpoints].filter(Boolean), name: 'gateway yjs' }
  if (token !== undefined || identity === undefined)
    return connect({ ...options, token, encryption: identity?.encryption })
  return connect({ ...options, identity, as: { user: 'public' } }).catch((error: unknown) => {
    if (!isNitroError(error, 'UserNotFound')) throw error
    throw new NitroError('UserEmpty', "log in with protocols: ['Bearer', token]; there is no user public")
  })
}
