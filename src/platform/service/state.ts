/** The cluster that an app belongs to, or the node in memory that stands for one. */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { Logger, Scheduler } from '../../../base/index.ts'
import { connect } from '../../client/index.ts'
import type { Client } from '../../client/index.ts'
import { connect as connectWithIdentity } from '../../client/environment/index.ts'
import type { Node } from '../../node/index.ts'
import { pause } from '../../waiting/index.ts'
import type { Environment } from './host.ts'
import type { AppSettings } from './options.ts'

/** A node or client, and what to do with it at the end. */
export interface State {
  readonly value: Node | Client
  /** Closes what was opened here. */
  close(): Promise<void>
}

/** Whether an app of these settings belongs to a cluster. */
export function hasCluster({ cluster, identity }: AppSettings, environment: Environment): boolean {
  const { NITROSTATE_IDENTITY = '', NITROSTATE_INVITE = '' } = environment
  return cluster !== undefined || identity !== undefined || NITROSTATE_IDENTITY !== '' || NITROSTATE_INVITE !== ''
}

/** Connects to the app's cluster. Without one it opens a node in memory, which lives as long as the app. */
export async function openState(settings: AppSettings, environment: Environment): Promise<State> {
  const { cluster, identity, logger } = settings
  if (cluster !== undefined && !isList(cluster)) return { value: cluster, close: () => Promise.resolve() }
  if (!hasCluster(settings, environment)) return owned(await memoryNode())
  if (cluster !== undefined && identity === undefined) return owned(await connectPlainly(cluster, environment, logger))
  return owned(await connectWithIdentity({ identity, endpoints: cluster, logger }))
}

/** Whoever names nothing but addresses means a cluster in plain text, whatever identity the environment has. */
async function connectPlainly(endpoints: readonly string[], environment: Environment, logger: Logger): Promise<Client> {
  try {
    return await connect({ endpoints, logger })
  } catch (error) {
    if (!isNitroError(error, 'EncryptionRequired')) throw error
    const set = ['NITROSTATE_IDENTITY', 'NITROSTATE_INVITE'].find((name) => (environment[name] ?? '') !== '')
    const remedy =
      set === undefined
        ? 'set the variable that "nitrostate invite --service NAMESPACE/NAME" prints on a member, and leave out the option cluster'
        : `${set} is set, but is used only if you leave out the option cluster`
    throw new NitroError('EncryptionRequired', `${error.message}: ${remedy}`, { details: error.details, cause: error })
  }
}

/** Between two attempts. Some fail at once. */
const pauseMs = 500

interface ReachPorts {
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly isClosing: () => boolean
}

/**
 * Tries again while the cluster is out of reach, until the app closes: after a failure of both, nobody has to start the app last.
 * Rejects if the cluster refuses.
 */
export async function untilReached<T>(
  reach: () => Promise<T>,
  { scheduler, logger, isClosing }: ReachPorts,
): Promise<T> {
  for (let isTold = false; ; isTold = true) {
    try {
      return await reach()
    } catch (error) {
      const isAway = isNitroError(error, 'Unavailable') && error.retryable
      if (!isAway || isClosing()) throw error
      if (!isTold) logger.warn({ reason: error.message }, 'this app waits for its cluster')
      await pause(scheduler, pauseMs)
    }
  }
}

function owned(value: Node | Client): State {
  return { value, close: () => value.close() }
}

/** The only place where an app loads a node, so that callers load no storage. */
async function memoryNode(): Promise<Node> {
  const { openNode } = await import('../../node/index.ts')
  const node = await openNode()
  await node.ready()
  return node
}

function isList(cluster: NonNullable<AppSettings['cluster']>): cluster is readonly string[] {
  return Array.isArray(cluster)
}
