/** The simulator's election workload: candidates that lead for a while and proclaim values, and observers. */
import { isNitroError } from '../../../../base/index.ts'
import type { Leader } from '../../../../src/api/index.ts'
import { acquire } from './acquire.ts'
import type { OwnedGrant } from './acquire.ts'
import type { SyncWorker, SyncOperation } from './worker.ts'
import { holdAndRelease } from './holding.ts'

const name = 'a'
const resource = `leader ${name}`
const observersMax = 2

/** Takes part in an election as a candidate. */
export const leadOperation: SyncOperation = {
  name: 'lead',
  weight: 0.22,
  async run(worker) {
    const value = `v${worker.world.fresh()}`
    const owned = await acquire(worker, resource, (options) =>
      worker.connection.sync.leader(name, { ...options, value }),
    )
    if (owned === undefined) return
    await holdAndRelease(worker, owned, {
      alone: true,
      visit: proclaim,
      giveBack: (leader, options) => leader.resign(options),
    })
  },
}

async function proclaim(worker: SyncWorker, { hold }: OwnedGrant<Leader>): Promise<void> {
  if (!worker.world.hurry && worker.world.random.chance(0.1)) {
    worker.client.pauseFor(worker.world.random.between(100, 4_000))
    await worker.sleep(1)
  }
  const answer = await worker.attempt(() => hold.proclaim(`v${worker.world.fresh()}`, { timeoutMs: 3_000 }))
  if (answer === undefined) worker.world.coverage.hit('election: proclaimed')
  else if (answer.code === 'NotHeld') worker.world.coverage.hit('election: refused to proclaim')
}

/** Observes an election for a while, in parallel to the client's next operations. */
export const observeOperation: SyncOperation = {
  name: 'observe',
  weight: 0.06,
  run(worker) {
    const { observers } = worker.world
    const own = [...observers].filter((one) => one.startsWith(`${worker.client.name}.${worker.client.number}/`))
    if (own.length < observersMax) void observe(worker)
    return Promise.resolve()
  },
}

async function observe(worker: SyncWorker): Promise<void> {
  const { world, client, life } = worker
  const observer = worker.label()
  const controller = new AbortController()
  const timer = life.scheduler.after(world.random.between(2_000, 30_000), () => controller.abort(seen))
  world.observers.add(observer)
  try {
    for await (const view of worker.connection.sync.observe(name, { signal: controller.signal })) {
      const leader = view === undefined ? undefined : { token: view.token, value: view.text() }
      world.coverage.hit(leader === undefined ? 'election: observed that nobody leads' : 'election: observed')
      world.tell({ kind: 'observed', client: client.name, observer, resource, leader })
    }
  } catch (error) {
    if (error !== seen && !isNitroError(error, 'Closed')) {
      world.violations.add('elections in order', `observer ${observer} ended with ${String(error)}`)
    }
  }
  timer.cancel()
  world.observers.delete(observer)
}

const seen = new Error('seen enough')
