/**
 * The election and main loop of the planner, which assigns service instances to machines. Every runner is a candidate,
 * and the winner plans for the whole cluster.
 *
 * Any error ends its leadership. So a write with an unknown outcome is either visible to the next planner or rejected by its
 * leadership guard, and all timeouts restart after an outage.
 */
import { isNitroError, messageOf } from '../../../../base/index.ts'
import type { Clock, Logger, Metrics, Scheduler } from '../../../../base/index.ts'
import type { Leader } from '../../../api/index.ts'
import type { Client } from '../../../client/index.ts'
import { Wakeup, pause } from '../../../waiting/index.ts'
import { plannerElection } from '../state/keys.ts'
import { ViewWatcher } from './view-watcher.ts'
import { ClusterView } from './cluster-view.ts'
import { plan } from './plan.ts'
import type { Step } from './model.ts'
import { claim, partsOf, removal, write } from './writing.ts'

export interface PlannerOptions {
  readonly client: Pick<Client, 'sync' | 'admin'> & { readonly store: Pick<Client['store'], 'follow' | 'txn'> }
  /** The name of this runner's host. */
  readonly host: string
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly metrics: Metrics
  /** Ends the campaign, or the term. */
  readonly signal: AbortSignal
}

/** Shorter than a host's lease, so that the next planner is elected in time to see this planner's host expire. */
const leaderTtlMs = 10_000
const retryMs = 1_000
/** Changes within this window are handled by one plan. */
const gatherMs = 20
/** After a plan the planner rests this many times as long as the plan took, so that its runner has time for other work. */
const restFactor = 4

/** Resolves when `signal` has aborted or the client is closed, and this runner leads no longer. Never rejects. */
export async function runPlanner(options: PlannerOptions): Promise<void> {
  const { client, host, scheduler, logger, metrics, signal } = options
  let lastReason = ''
  while (!signal.aborted) {
    let leader: Leader | undefined
    try {
      leader = await client.sync.leader(plannerElection, { ttlMs: leaderTtlMs, label: host, value: host, signal })
      lastReason = ''
      logger.info({ token: leader.token }, 'this runner plans for the cluster')
      metrics.set('nitrostate_runner_is_planner', 1)
      await lead(leader, options)
    } catch (error) {
      if (signal.aborted || isNitroError(error, 'Closed')) return
      const reason = messageOf(error)
      if (reason !== lastReason) logger.warn({ reason }, 'this runner does not plan, and campaigns again')
      lastReason = reason
    } finally {
      metrics.set('nitrostate_runner_is_planner', 0)
      metrics.set('nitrostate_runner_services_failed', 0)
      await leader?.[Symbol.asyncDispose]()
    }
    await pause(scheduler, retryMs, signal)
  }
}

/** Plans until the term ends, and then throws the reason. */
async function lead(leader: Leader, options: PlannerOptions): Promise<never> {
  const { client, host, clock, scheduler, logger, metrics } = options
  const term = new AbortController()
  const { signal } = term
  const ends = [leader.signal, options.signal]
  const end = (): void => term.abort(ends.find(({ aborted }) => aborted)?.reason)
  for (const one of ends) one.addEventListener('abort', end)
  if (ends.some(({ aborted }) => aborted)) end()
  const changes = new Wakeup(scheduler)
  const view = new ClusterView(host, clock.monotonicMs())
  const { store } = client
  const watcher = new ViewWatcher(view, {
    store,
    clock,
    onChange: () => changes.notify(),
    onError: (error) => term.abort(error),
  })
  const writeContext = { store, leader, signal, wrote: watcher.wrote.bind(watcher) }
  try {
    let clusterId = ''
    let askedAt = -1
    for (let againAtMs = Infinity, restMs = gatherMs; ;) {
      await changes.sleep(againAtMs - clock.monotonicMs(), signal)
      await pause(scheduler, restMs, signal)
      // Read the cluster id again: a backup includes the planner's lease, so a term can continue in a restored cluster
      // with a different id.
      while (askedAt !== view.runsInUpdates) {
        askedAt = view.runsInUpdates
        clusterId = (await client.admin.status({ signal })).clusterId
      }
      signal.throwIfAborted()
      changes.reset()
      againAtMs = Infinity
      if (!watcher.catchUp()) continue
      const now = { monotonicMs: clock.monotonicMs(), wallMs: Math.round(clock.wallMs()) }
      const input = view.planInput(clusterId, host)
      const planned = plan(input, now)
      againAtMs = planned.againAtMs
      restMs = Math.min(retryMs, Math.max(gatherMs, (clock.monotonicMs() - now.monotonicMs) * restFactor))
      const failed = input.services.filter(({ progress }) => progress?.state === 'failed')
      metrics.set('nitrostate_runner_services_failed', failed.length)
      const steps = planned.steps.map((step) => ({
        step,
        parts: partsOf(step, view.namespaces.has(step.namespace)),
      }))
      const chores = [...(view.runsIn === undefined ? [claim(clusterId)] : []), ...[...view.junk].map(removal)]
      const written = await write([...chores, ...steps.flatMap(({ parts }) => parts)], writeContext)
      for (const { step, parts } of steps) if (parts.every((part) => written.has(part))) logStep(step, logger, metrics)
    }
  } finally {
    watcher.close()
    for (const one of ends) one.removeEventListener('abort', end)
  }
}

function logStep({ namespace, name, add, remove, progress }: Step, logger: Logger, metrics: Metrics): void {
  const service = `${namespace}/${name}`
  const hostsOf = (places: Step['remove']): string[] => [...new Set(places.map(({ host }) => host))]
  metrics.add('nitrostate_runner_placements_total', add.length)
  if (progress?.failure)
    logger.warn({ service, reason: progress.failure.message }, 'a service is not in its desired state')
  if (remove.length > 0)
    logger.info({ service, count: remove.length, hosts: hostsOf(remove) }, 'instances are being stopped')
  if (add.length > 0) logger.info({ service, count: add.length, hosts: hostsOf(add) }, 'instances are placed')
}
