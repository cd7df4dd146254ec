/**
 * How simulated clients behave while they hold a lock or lead an election. They poll the state of their grant, make
 * guarded writes, pause at the worst moment, and release it, sometimes too late or twice.
 */
import { utf8 } from '../../../../base/index.ts'
import { encodeReleaseArgs, syncKinds } from '../../../../execution/index.ts'
import type { Hold, HoldState, RequestOptions } from '../../../../src/api/index.ts'
import { put } from '../../../../src/store/index.ts'
import type { GuardedValue } from '../../checkers/sync/guarded-writes.ts'
import { guardedPrefix } from '../../checkers/sync/log.ts'
import type { OwnedGrant } from './acquire.ts'
import type { SyncWorker } from './worker.ts'

/** How a kind of grant is held. */
export interface HoldBehaviour<H extends Hold> {
  /** Whether the grant is exclusive, so that its holder may update the counter. */
  readonly alone: boolean
  /** An action that the holder takes now and then. */
  readonly visit?: (worker: SyncWorker, owned: OwnedGrant<H>) => Promise<void>
  readonly giveBack: (hold: H, options: RequestOptions) => Promise<void>
}

/** Holds a grant for a while, and releases it. */
export async function holdAndRelease<H extends Hold>(
  worker: SyncWorker,
  owned: OwnedGrant<H>,
  behaviour: HoldBehaviour<H>,
): Promise<void> {
  const { world, life, client } = worker
  const { random } = world
  const untilMs = life.clock.monotonicMs() + random.between(0, random.pick([100, 100, 500, 500, 2_000, 5_000]))
  let isLost = false
  let lookedMs = world.nowMs()
  // The holder reads its state even while it waits for answers. Otherwise it would read it rarely while it is cut off.
  let visit: Promise<void> | undefined
  for (;;) {
    if (world.nowMs() - lookedMs > owned.ttlMs)
      world.coverage.hit('sync: holder did not look for over its time to live')
    lookedMs = world.nowMs()
    const state = readState(worker, owned)
    if (isLost) break
    isLost = state === 'lost'
    const isDone = world.hurry || (life.clock.monotonicMs() >= untilMs && state === 'held')
    if (!isLost && isDone) break
    if (!isLost && visit === undefined && random.chance(0.5)) {
      const begun = random.chance(0.6) ? guardedWrite(worker, owned, behaviour.alone) : behaviour.visit?.(worker, owned)
      visit = begun?.then(() => {
        visit = undefined
      })
    }
    await worker.sleep(random.between(2, 150))
  }
  await visit
  // Behaves like a program that does not check whether it still holds the grant.
  if (random.chance(0.25)) await guardedWrite(worker, owned, behaviour.alone)
  world.tell({ kind: 'given back', client: client.name, label: owned.label })
  const timeoutMs = random.chance(0.3) ? random.between(10, 300) : 5_000
  await worker.attempt(() => behaviour.giveBack(owned.hold, { timeoutMs }))
  readState(worker, owned)
  if (isLost && random.chance(0.3)) await releaseAgain(worker, owned)
  if (random.chance(0.15)) await guardedWrite(worker, owned, behaviour.alone)
}

/** Reads the state of the grant once, in a turn of its own. */
function readState({ world, client }: SyncWorker, { label, resource, hold }: OwnedGrant): HoldState {
  const { token, state } = hold
  const signalled = hold.signal.aborted
  if (signalled && state === 'lost') world.coverage.hit('sync: signal fired')
  world.tell({ kind: 'holder step', client: client.name, label, resource, token, state, signalled })
  return state
}

/** Makes a guarded write. With an exclusive grant, it first reads a counter and adds one. */
async function guardedWrite(worker: SyncWorker, owned: OwnedGrant, alone: boolean): Promise<void> {
  const { world, client, connection } = worker
  const { random, coverage } = world
  const { label, resource, hold, ttlMs } = owned
  if (owned.hasWriteInFlight) return
  const { token } = hold
  const key = `${guardedPrefix}${resource}${alone ? '' : ` ${client.name}`}`
  const options = { timeoutMs: random.chance(0.2) ? random.between(30, 300) : 5_000 }
  let count = 0
  if (alone) {
    const read = await worker.attempt(() => connection.store.get(key, options))
    if (read !== undefined && 'code' in read) return
    count = 1 + (read === undefined ? 0 : read.json<GuardedValue>().count)
  }
  if (!world.hurry && random.chance(0.05)) {
    client.pauseFor(random.between(0.3, 2.5) * ttlMs)
    await worker.sleep(1)
  } else if (random.chance(0.5)) {
    await worker.sleep(random.between(0, 60))
  }
  const value = JSON.stringify({ resource, token, label, count } satisfies GuardedValue)
  const answer = await worker.attempt(() =>
    connection.store.txn().if(hold.guard()).then(put(key, value)).commit(options),
  )
  if ('code' in answer) {
    owned.hasWriteInFlight = answer.executed !== 'no'
    return
  }
  const accepted = answer.succeeded
  coverage.hit(accepted ? 'sync: guarded write accepted' : 'sync: guarded write refused')
  world.tell({
    kind: 'guard answered',
    client: client.name,
    label,
    resource,
    token,
    accepted,
    state: hold.state,
  })
}

/** Releases a lost grant again, as a program with a bug might do. That must not take the lock from another holder. */
async function releaseAgain(worker: SyncWorker, { resource, hold }: OwnedGrant): Promise<void> {
  const [kind = '', name = ''] = resource.split(' ')
  const at = { kind: syncKinds[kind as keyof typeof syncKinds], namespace: utf8(''), name: utf8(name) }
  const args = encodeReleaseArgs(at, hold.token)
  const { engine } = worker.connection
  const answer = await worker.attempt(() => engine.command('sync', 'release', args, { timeoutMs: 1_000 }))
  if ('code' in answer && answer.code === 'NotHeld')
    worker.world.coverage.hit('sync: release under an old token refused')
}
