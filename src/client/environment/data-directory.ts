/** Implements `connect({ dataDir })`, which logs in as the owner at a node that runs in a data directory. */
import { NitroError, isNitroError, loadOnDemand, systemClock, systemScheduler } from '../../../base/index.ts'
import type { BasicLogger } from '../../../base/index.ts'
import type { Program } from '../../../execution/index.ts'
import { retry } from '../../waiting/index.ts'
import { connect } from '../index.ts'
import type { Client, ConnectOptions } from '../index.ts'

/** The options that choose another cluster or another login, or that need the endpoints of all members. */
const excluded = 'endpoints identity invite trust encryption user password token owner device as agree verify'.split(
  ' ',
)

const rereadMs = 100

export async function connectToDirectory<List extends readonly Program[]>(
  options: Omit<ConnectOptions<List, BasicLogger>, 'endpoints' | 'identity'> & {
    readonly dataDir?: string | undefined
  },
): Promise<Client<List>> {
  const { dataDir, ...rest } = options
  const other = excluded.find((name) => (Reflect.get(options, name) ?? false) !== false)
  if (other !== undefined) {
    const message = `dataDir and ${other} exclude each other: with dataDir, the client is the owner at a node of that directory`
    throw new NitroError('InvalidArgument', message)
  }
  const { ownersIn } = await loadOnDemand('data directories', () => import('../../node/index.ts'))
  const failFast = rest.failFast ?? rest.connectTimeoutMs === undefined
  const { clock = systemClock, scheduler = systemScheduler } = rest.ports ?? {}
  const deadlineMs = clock.monotonicMs() + (failFast || !dataDir ? 0 : (rest.connectTimeoutMs ?? 0))
  let { connectTimeoutMs } = rest
  // Before a node has first joined or founded its cluster, its directory has no member.
  const delayAfter = (error: unknown): number => {
    connectTimeoutMs = Math.floor(deadlineMs - clock.monotonicMs()) - rereadMs
    if (isNitroError(error, 'InvalidArgument') && connectTimeoutMs > 0) return rereadMs
    throw error
  }
  const { login } = await retry(scheduler, () => ownersIn(dataDir), delayAfter, rest)
  try {
    return await connect<List>({ ...rest, ...login, connectTimeoutMs, failFast })
  } catch (error) {
    if (!isNitroError(error, 'Unavailable')) throw error
    const message = `no node of ${dataDir} answers: start its application or server (${error.message})`
    throw new NitroError('Unavailable', message, {
      executed: 'no',
      retryable: true,
      details: error.details,
      cause: error,
    })
  }
}
