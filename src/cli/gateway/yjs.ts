/** Implements `nitrostate gateway yjs`: runs the gateway for editors that use y-websocket or Hocuspocus. */
import { Worker } from 'node:worker_threads'
import { SharedClient } from '../../client/shared/shared-client.ts'
import { fileOf, threadLimits } from '../../node/task-thread.ts'
import { readCallerLimits, readRate } from '../../platform/gateway/http/codec.ts'
import type { CallerFlags } from '../../platform/gateway/http/codec.ts'
import type { CliContext } from '../context.ts'
import { serveMetrics } from '../metrics-server.ts'
import { requireYjs } from '../require-yjs.ts'
import type { ClusterConnection } from '../runner/connect.ts'
import { runProcess } from './process.ts'
import type { ProcessFlags } from './process.ts'

export interface YjsFlags extends ProcessFlags, CallerFlags {
  readonly gc: boolean
  readonly editorRate?: string
  readonly metricsListen?: string
}

/** Runs the gateway and resolves after its shutdown. Throws if it cannot start. */
export async function runYjsGateway(context: CliContext, flags: YjsFlags): Promise<void> {
  const settings = {
    gc: flags.gc,
    callerLimits: readCallerLimits(flags),
    editorRate: flags.editorRate === undefined ? undefined : readRate('--editor-rate', flags.editorRate),
    startThread,
  }
  await requireYjs('this gateway')
  const { startYjsGateway } = await import('../../platform/gateway/yjs/index.ts')
  const metrics = flags.metricsListen === undefined ? undefined : await serveMetrics(flags.metricsListen, 'yjs')
  let cluster: SharedClient | undefined
  try {
    await runProcess(context, flags, async (options, connection) => {
      cluster = clientOfEditors(connection)
      const hasIdentity = connection.identity !== undefined
      const gateway = await startYjsGateway({ ...options, ...settings, cluster, hasIdentity, metrics })
      return { ...gateway, metricsAddress: metrics?.address }
    })
  } finally {
    metrics?.close()
    await cluster?.close()
  }
}

/** Starts a thread for large documents. */
export function startThread(): Worker {
  const file = fileOf('platform/gateway/yjs/worker')
  return new Worker(file, { name: 'nitrostate yjs', resourceLimits: threadLimits })
}

/**
 * Creates the client that the editors share. It relies on the gateway's own client to renew the identity and discover
 * new members.
 */
export function clientOfEditors({ client, identity, ...known }: ClusterConnection): SharedClient {
  const endpoints = (): string[] => [...new Set([client.endpoint, ...known.endpoints])].filter(Boolean)
  return new SharedClient({ endpoints, identity, name: 'gateway yjs' })
}
