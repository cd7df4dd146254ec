/** Implements `nitrostate gateway yjs`: runs the gateway for editors that use y-websocket. */
import { NitroError } from '../../../base/index.ts'
import { SharedClient } from '../../client/shared/shared-client.ts'
import type { CliContext } from '../context.ts'
import type { ClusterConnection } from '../runner/connect.ts'
import { runProcess } from './process.ts'
import type { ProcessFlags } from './process.ts'

/** Runs the gateway and resolves after its shutdown. Throws if it cannot start. */
export async function runYjsGateway(context: CliContext, flags: ProcessFlags): Promise<void> {
  await requireYjs(() => import('yjs'))
  const { startYjsGateway } = await import('../../platform/gateway/yjs/index.ts')
  let cluster: SharedClient | undefined
  try {
    await runProcess(context, flags, (options, connection) => {
      cluster = clientOfEditors(connection)
      return startYjsGateway({ ...options, cluster, hasIdentity: connection.identity !== undefined })
    })
  } finally {
    await cluster?.close()
  }
}

/**
 * Throws unless a suitable yjs is installed. It checks for the needed exports, because the peer dependency allows any
 * version and yjs does not export its version number.
 */
export async function requireYjs(load: () => Promise<object>): Promise<void> {
  const yjs = await load().catch(() => undefined)
  if (yjs !== undefined && 'snapshotContainsUpdate' in yjs && 'createDeleteSet' in yjs) return
  const message =
    `this gateway needs ${yjs === undefined ? 'the package' : 'a recent 13.6 of'} yjs: run "npm install yjs@13" in the project ` +
    'where you type npx, or "npm install -g yjs@13" after a global install'
  throw new NitroError('InvalidArgument', message)
}

/**
 * Creates the client that the editors share. It relies on the gateway's own client to renew the identity and discover
 * new members.
 */
export function clientOfEditors({ client, identity, ...known }: ClusterConnection): SharedClient {
  const endpoints = (): string[] => [...new Set([client.endpoint, ...known.endpoints])].filter(Boolean)
  return new SharedClient({ endpoints, identity, name: 'gateway yjs' })
}
