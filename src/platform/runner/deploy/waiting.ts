/** Waits until the deployment or removal of a service has completed or failed. */
import { NitroError } from '../../../../base/index.ts'
import type { WatchOptions } from '../../../api/index.ts'
import { hostsPrefix, progressKey, reportsPrefix, wantedKey } from '../state/keys.ts'
import type { Failure, ServiceId } from '../state/model.ts'
import type { DeployPorts } from './ports.ts'
import { readService } from './reading.ts'
import type { ServiceState } from './reading.ts'
import type { DeployResult } from './releases.ts'

/**
 * Calls `check` now and after each change of the keys, until it returns a value. Changes during a call cause one more
 * call.
 */
export async function until<T>(
  { client, signal }: DeployPorts,
  keys: readonly WatchOptions[],
  check: () => Promise<T | undefined>,
): Promise<T> {
  const watches = keys.map((one) => client.store.watch({ ...one, signal }))
  let wake = (): void => {}
  let ended: { readonly error: unknown } | undefined
  for (const watch of watches) {
    const follow = async (): Promise<never> => {
      for await (const _ of watch) wake()
      throw new NitroError('Closed', 'the connection was closed')
    }
    follow().catch((error: unknown) => {
      ended ??= { error }
      wake()
    })
  }
  try {
    await Promise.all(watches.map(({ opened }) => opened))
    while (ended === undefined) {
      const changed = new Promise<void>((resolve) => (wake = resolve))
      const answer = await check()
      if (answer !== undefined) return answer
      await changed
    }
    throw ended.error
  } finally {
    for (const watch of watches) watch.close()
  }
}

/**
 * Resolves when the service has reached its desired state. `seen` receives each intermediate state. Throws
 * `BuildFailed`, `ReleaseFailed`, `NoRoom` (also if there is no runner), and `Conflict` if another user changes the
 * service first.
 */
export function waitForRollout(
  ports: DeployPorts,
  deployed: DeployResult,
  seen?: (state: ServiceState) => Promise<void>,
): Promise<ServiceState> {
  const { store } = ports.client
  const { namespace, name, revision, wanted } = deployed
  const keys = [{ key: wantedKey(deployed) }, { key: progressKey(deployed) }, { prefix: hostsPrefix }]
  return until(ports, [...keys, { prefix: reportsPrefix(namespace, name) }], async () => {
    const state = await readService(store, deployed)
    const progress = state.progress?.revision === revision ? state.progress : undefined
    await seen?.(state)
    if (progress?.state === 'done') return state
    if (progress?.failure !== undefined) throw errorOf(progress.failure, wanted.release, progress.good)
    if (state.revision !== revision) {
      const message = `somebody else has ${state.revision === 0 ? 'removed' : 'changed'} ${name} meanwhile`
      throw new NitroError('Conflict', message, { retryable: false, executed: 'yes' })
    }
    if (await hasRunner(ports)) return undefined
    const remedy = 'start one with "nitrostate service runner", or a server with --services'
    throw new NitroError('NoRoom', `no runner is there, so the change waits for one: ${remedy}`)
  })
}

/** Resolves when no runner reports an instance of a removed service any more. */
export async function waitForRemoval(ports: DeployPorts, service: ServiceId): Promise<void> {
  const keys = [{ key: wantedKey(service) }, { prefix: reportsPrefix(service.namespace, service.name) }]
  await until(ports, keys, async () => {
    const { instances, revision } = await readService(ports.client.store, service)
    return instances.length === 0 || revision !== 0 || undefined
  })
}

async function hasRunner({ client }: DeployPorts): Promise<boolean> {
  return (await client.store.range({ prefix: hostsPrefix, countOnly: true })).count > 0
}

function errorOf({ code, message, lines }: Failure, release: number, good: number): NitroError {
  const stays = code === 'NoRoom' || good === 0 || good === release ? '' : `; release ${good} goes on`
  return new NitroError(code, message + stays, { details: { lines, release, good } })
}
