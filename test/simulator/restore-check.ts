/**
 * The simulator's check of backups. It restores a snapshot that was saved during a run into a new virtual cluster. That
 * cluster must have all writes that were acknowledged up to the snapshot's revision, and must not reuse any revision.
 */
import { isNitroError, latin1, messageOf } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import type { Client } from '../../src/client/index.ts'
import { saveSnapshotFile, nodeCrypto } from '../../src/disk/index.ts'
import { restoreSnapshot } from '../../src/node/index.ts'
import type { History, Operation } from '../../src/testing/history/history.ts'
import { labelOf } from './checkers/streams/facts.ts'
import type { StreamLog } from './checkers/streams/log.ts'
import { cluster } from './cluster/cluster.ts'
import type { Cluster } from './cluster/cluster.ts'
import { wallStartMs } from '../../src/testing/runtime/process.ts'
import { RestoredAccess } from './workloads/access/restored.ts'
import type { AccessWorkload } from './workloads/access/workload.ts'
import type { DrawWorkload } from './workloads/draws/workload.ts'
import type { Knobs } from './knobs.ts'
import { addressOf, dataDir } from '../../src/testing/cluster/member.ts'
import type { ModuleWorkload } from './workloads/modules/workload.ts'
import type { SavedSnapshot } from './operator.ts'
import { limitsOf, sizesOf } from './cluster-settings.ts'
import { addExemptions, exemptIn } from './coverage-table/coverage.ts'
import type { Exempt } from './coverage-table/exemptions.ts'

const formMs = 10_000
/**
 * Encrypted members wait this long for the old secret before they create a new certificate authority, and are ready
 * only then.
 */
const newAuthorityMs = 10_000
const backup = 'backup'

/** Restores a snapshot and checks it. Errors are added to the violations of the run. */
export async function checkRestored(
  seed: string,
  saved: SavedSnapshot,
  programs: readonly Program[],
  history: History,
  run: Cluster,
  knobs: Knobs,
  drawWork: DrawWorkload,
  moduleWork: ModuleWorkload,
  accessWork: AccessWorkload | undefined,
): Promise<void> {
  const world = cluster(3, {
    seed,
    programs,
    limits: limitsOf(knobs),
    sizes: sizesOf(knobs),
    tickMs: knobs.tickMs,
    electionTimeoutMs: knobs.electionTimeoutMs,
    disk: knobs.disk,
    tls: run.tls,
  })
  const peers = Object.fromEntries(world.names.map((name) => [name, addressOf(name)]))
  const clock = { wallMs: () => wallStartMs, monotonicMs: () => 0 }
  let revision = 0
  for (const name of world.names) {
    await world.prepare(name, async (files) => {
      await files.makeDirectory(backup)
      await saveSnapshotFile(files, `${backup}/snapshot`, listed(saved.chunks), nodeCrypto)
      const restored = await restoreSnapshot({
        file: `${backup}/snapshot`,
        dataDir,
        name,
        listen: addressOf(name),
        peers,
        minRevision: wallStartMs * 1000,
        clock,
        files,
        random: world.random.split(`incarnation of ${name}`),
      })
      revision = restored.revision
    })
  }
  const exempt = exemptIn(run.coverage)
  const report = (what: string): void => run.violations.add('acknowledged is kept', `restored: ${what}`)
  if (revision < saved.revisionMin || revision > saved.revisionMax) {
    report(`the snapshot is of revision ${revision}, not of ${saved.revisionMin} to ${saved.revisionMax}`)
  }
  const access = accessWork && new RestoredAccess(accessWork, world)
  world.startAll()
  const readyMs = formMs + (world.tls === undefined ? 0 : newAuthorityMs)
  if (!(await world.until(() => world.converged(), readyMs))) {
    run.violations.add('progress', 'the restored cluster does not form')
    return
  }
  const client = await world.answer(connected(world))
  for (const key of history.keys()) {
    const entry = await world.answer(client.store.get(key))
    const wrong = keyError(key, history.on(key), revision, entry?.text(), entry?.modRevision, exempt)
    if (wrong !== undefined) report(wrong)
  }
  for (const what of await world.answer(wrongEvents(client, run.watched.streams.log, revision, exempt)))
    run.violations.add('no event is lost', `restored: ${what}`)
  // Settings are part of a backup.
  if (run.coverage.count('fault: quota') > 0)
    await world.answer(client.admin.configure({ quotaBytes: null, quotaKeys: null }))
  const { revision: next } = await world.answer(client.store.put('new', 'value'))
  if (next <= revision + 1_000_000_000) report(`revision ${next} follows a backup of revision ${revision}`)
  await world.answer(drawWork.restored(client, revision)).catch((error: unknown) => {
    run.violations.add('draws come', `restored: ${messageOf(error)}`)
  })
  await world.answer(moduleWork.restored(client, revision)).catch((error: unknown) => {
    run.violations.add('modules answer', `restored: ${messageOf(error)}`)
  })
  await access?.check(revision)
  await world.until(() => world.converged(), formMs)
  for (const { property, what } of world.violations.all) run.violations.add(property, `restored: ${what}`)
  addExemptions(run.coverage, world.coverage)
  run.coverage.hit('operator: restored into a new cluster')
  run.trace.add(run.time.nowMs, 'operator', 'restored', undefined, world.trace.hash)
}

/** Connects a client. Encrypted members first need another authority, since nobody has the old one's secret. */
async function connected(world: Cluster): Promise<Client> {
  const process = world.client('c')
  for (;;) {
    try {
      return await process.connect()
    } catch (error) {
      if (world.tls === undefined || !isNitroError(error)) throw error
      await new Promise<void>((resolve) => process.life.scheduler.after(1_000, resolve))
    }
  }
}

/**
 * The sequences at which the restored streams lack the event that the run had there. One answer holds all events of a run.
 * Events that were still delayed at the snapshot's revision get their sequences anew, and may get other ones than in the run.
 */
async function wrongEvents({ streams }: Client, log: StreamLog, revision: number, exempt: Exempt): Promise<string[]> {
  const wrong: string[] = []
  for (const { name, events: logged } of log.whole ? log.streams.values() : []) {
    const { first, next, events } = await streams.read(`default/${name}`, { from: 1 })
    const later = [...logged.values()].filter((one) => one.revision >= revision)
    for (let sequence = first; sequence < next; sequence++) {
      const event = events[sequence - first]
      const label = event && labelOf(latin1(event.value))
      const isReleased = sequence >= (later[0]?.sequence ?? Infinity) && later.some((one) => one.label === label)
      if (event !== undefined && label === logged.get(sequence)?.label) continue
      if (event !== undefined && isReleased && exempt('no event is lost: a restored cluster has released it anew'))
        continue
      wrong.push(`event ${sequence} of ${name} is ${event === undefined ? 'missing' : 'another one'}`)
    }
  }
  return wrong
}

/** The error in the content of a key, if there is one. Counters are skipped, as they have no acknowledged revisions to compare with. */
function keyError(
  key: string,
  operations: readonly Operation[],
  revision: number,
  value: string | undefined,
  modRevision: number | undefined,
  exempt: Exempt,
): string | undefined {
  if (operations.some((one) => one.kind === 'increment')) return undefined
  const newest = operations
    .filter((one) => one.outcome === 'ok' && (one.kind === 'put' || (one.kind === 'delete' && one.deleted)))
    .filter((one) => (one.revision ?? Infinity) <= revision)
    .toSorted((a, b) => (b.revision ?? 0) - (a.revision ?? 0))[0]
  if (value !== undefined && (modRevision ?? Infinity) > revision) return `${key} has revision ${modRevision}`
  if (newest?.revision === undefined) return undefined
  if (value === undefined) {
    if (newest.kind === 'delete') return undefined
    if (operations.some((one) => one.kind === 'delete' && one.outcome !== 'ok'))
      return void exempt('acknowledged is kept: a delete was not acknowledged')
    return `${key} is missing; ${newest.value} was acknowledged at ${newest.revision}`
  }
  if ((modRevision ?? 0) < newest.revision) return `${key} is ${value} @${modRevision}, older than @${newest.revision}`
  if (modRevision === newest.revision && value !== newest.value) return `${key} is ${value}, not ${newest.value}`
  return undefined
}

async function* listed(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks
}
