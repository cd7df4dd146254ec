/** Connects an app to its cluster. */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { Logger, Scheduler } from '../../../base/index.ts'
import { connect } from '../../client/index.ts'
import type { Client } from '../../client/index.ts'
import { connect as connectWithIdentity } from '../../client/environment/index.ts'
import type { Node } from '../../node/index.ts'
import { retry } from '../../waiting/index.ts'
import type { Environment } from './host.ts'
import type { AppSettings } from './options.ts'

/** The app's node or client. */
export interface State {
  readonly value: Node | Client
  /** Closes the node or client if the app opened it. */
  close(): Promise<void>
}

/** Whether an app of these settings belongs to a cluster. */
export function hasCluster({ cluster, identity }: AppSettings, environment: Environment): boolean {
  const { NITROSTATE_IDENTITY = '', NITROSTATE_INVITE = '' } = environment
  return cluster !== undefined || identity !== undefined || NITROSTATE_IDENTITY !== '' || NITROSTATE_INVITE !== ''
}

/** The option `cluster`, if it is a node or client. */
export function givenState(cluster: AppSettings['cluster']): Node | Client | undefined {
  return cluster === undefined || isList(cluster) ? undefined : cluster
}

/** The option `cluster`, if it is a node. */
export function givenNode(cluster: AppSettings['cluster']): Node | undefined {
  const state = givenState(cluster)
  return state !== undefined && 'position' in state ? state : undefined
}

/** The node whose channels carry the broadcasts that cannot go directly. Only the cluster's registry lists such instances. */
export function carrierOf({ cluster, discovery, broadcasts }: AppSettings): Node | undefined {
  const node = (discovery ?? broadcasts) === undefined ? givenNode(cluster) : undefined
  return node?.channels && node
}

/** Connects to the cluster of an app that has one. */
export async function openState(settings: AppSettings, environment: Environment): Promise<State> {
  const { cluster, identity, logger } = settings
  if (cluster !== undefined && !isList(cluster)) return { value: cluster, close: () => Promise.resolve() }
  if (cluster !== undefined && identity === undefined) return owned(await connectPlainly(cluster, environment, logger))
  return owned(await connectWithIdentity({ identity, endpoints: cluster, logger }))
}

/** Addresses without an `identity` option mean an unencrypted cluster, even if the environment provides an identity. */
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

/** The delay between attempts, some of which fail immediately. */
const pauseMs = 500

interface ReachPorts {
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly isClosing: () => boolean
}

/**
 * Retries while the cluster is unreachable, until the app closes, so that app and cluster can start in any order.
 * Rejects on other errors.
 */
export function untilReached<T>(reach: () => Promise<T>, { scheduler, logger, isClosing }: ReachPorts): Promise<T> {
  return retry(scheduler, reach, (error, retries) => {
    const isUnreachable = isNitroError(error, 'Unavailable') && error.retryable
    if (!isUnreachable || isClosing()) throw error
    if (retries === 0) logger.warn({ reason: error.message }, 'this app waits for its cluster')
    return pauseMs
  })
}

function owned(value: Node | Client): State {
  return { value, close: () => value.close() }
}

/**
 * Opens the node in which an app without a cluster remembers the answers to idempotency keys. This is the only place where
 * an app loads a node, so that callers load no storage.
 */
export async function memoryNode(): Promise<Node> {
  const { openNode } = await import('../../node/index.ts')
  const node = await openNode()
  await node.ready()
  return node
}

function isList(cluster: NonNullable<AppSettings['cluster']>): cluster is readonly string[] {
  return Array.isArray(cluster)
}
