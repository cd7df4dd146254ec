/**
 * One run of `snapshot revert`: it checks the permissions, copies the source, compares it with the cluster, and only then
 * writes. Whatever is wrong with the source is therefore found while nothing has changed.
 */
import { NitroError, hex, isNitroError, withoutUndefined } from '../../../base/index.ts'
import { defaultLimits } from '../../../execution/index.ts'
import type { Client } from '../../client/index.ts'
import { del } from '../../store/index.ts'
import { withoutBullmq } from '../commands/without-bullmq.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { showProgress } from '../progress.ts'
import { compare, type Rules } from './compare.ts'
import { changesIn } from './plan.ts'
import { noteLeft, printPlan, printResult, undoNote } from './report.ts'
import type { Request } from './request.ts'
import { copyBackup, copyHistory, type Scope } from './sources.ts'
import { openWorkDirectory, workDirectoryHint, type WorkDirectory } from './work-directory.ts'
import { PlanWriter } from './writer.ts'

const diskCodes: ReadonlySet<string> = new Set(['DiskFull', 'DirectoryUnusable', 'StateDamaged'])

export async function runRevert(context: CliContext, client: Client, request: Request): Promise<void> {
  const { selection, source, timeoutMs } = request
  const { revision } = await client.store.range({ ...selection, countOnly: true, timeoutMs })
  // Permissions are checked for both branches, and this one never runs.
  if (!request.isDryRun)
    await client.store
      .txn()
      .else(del(withoutUndefined(selection)))
      .commit({ timeoutMs })
  const { clusterId } = await client.admin.status({ timeoutMs })
  const bounds = [selection.start, selection.end].map((key) => (key === undefined ? '' : hex(key)))
  const names = [clusterId, ...bounds, 'file' in source ? 'backup' : String(source.revision)]
  const selections = await withoutBullmq(context, client, selection, timeoutMs)
  const work = await openWorkDirectory(context, request.workDir, names)
  const run = new Run(context, client, request, work, selections)
  try {
    const isOwn = await run.copySource(clusterId)
    await run.compare(revision, isOwn)
    await (request.isDryRun ? printPlan(context, request, work.plan) : run.write())
  } catch (error) {
    const isLocal = isNitroError(error) && diskCodes.has(error.code) && error.message.includes(work.path)
    throw isLocal ? withHint(error, workDirectoryHint) : error
  } finally {
    await work.close()
  }
}

class Run {
  private readonly context: CliContext
  private readonly client: Client
  private readonly request: Request
  private readonly work: WorkDirectory
  private readonly scope: Scope
  /** The keys that the current step has handled. */
  private done = 0

  constructor(
    context: CliContext,
    client: Client,
    request: Request,
    work: WorkDirectory,
    selections: Scope['selections'],
  ) {
    this.context = context
    this.client = client
    this.request = request
    this.work = work
    const { timeoutMs, signal } = request
    const onProgress = (keys: number): void => void (this.done += keys)
    this.scope = { store: client.store, selections, copy: work.copy, timeoutMs, signal, onProgress }
  }

  /** Resolves with whether the source is of this cluster. */
  async copySource(clusterId: string): Promise<boolean> {
    const { source, allowsOtherCluster } = this.request
    let isOwn = true
    const checkCluster = (id: string): void => {
      isOwn = id === clusterId
      if (!isOwn && !allowsOtherCluster) throw otherCluster(id, clusterId)
    }
    if (this.work.isReused)
      await note(this.context, `Using the copy that an earlier run has left in ${this.work.path}.`)
    else if ('file' in source) await this.step('reading', () => copyBackup(this.scope, { ...source, checkCluster }))
    else await this.step('reading', () => copyHistory(this.scope, source.revision)).catch(explainHistory)
    return isOwn
  }

  async compare(startRevision: number, isOwn: boolean): Promise<void> {
    const { keepNew, onlyMissing, leased } = this.request
    // The same id in another cluster names another lease.
    const isAlive = isOwn ? this.leaseLookup() : async () => false
    const { valueBytes } = await this.client.admin.settings({ timeoutMs: this.request.timeoutMs })
    const rules = { startRevision, keepNew, onlyMissing, leased, isOwn, isAlive, valueBytes }
    await this.step('comparing', () => compare(this.scope, rules, this.work.plan))
  }

  async write(): Promise<void> {
    const { context, request, work } = this
    const { source, selection, timeoutMs } = request
    const { revision: before } = await this.client.store.range({ ...selection, countOnly: true, timeoutMs })
    const total = changesIn(work.plan.counts)
    const writer = new PlanWriter(this.scope, {
      onSeveral: () =>
        note(
          context,
          `${total} changes take several transactions, after revision ${before}. If the run is interrupted, repeat it.`,
        ),
      onLeft: (key, reason) => noteLeft(context, key, reason),
    })
    work.keepsCopy = 'revision' in source
    try {
      await this.step('writing', () => writer.write(work.plan), work.plan.length)
    } catch (error) {
      const done = `The run has stopped after ${changesIn(writer.counts)} of ${total} changes.`
      await note(context, `${done} Repeat the same command to finish it.`)
      await this.noteCopy()
      await note(context, undoNote(context, request, before))
      throw error
    }
    const hasLeftKeys = changesIn(writer.counts) < work.plan.length
    work.keepsCopy = hasLeftKeys && 'revision' in source && (await this.isCompacted(source.revision))
    await this.noteCopy()
    const isUndoable = writer.transactions > 0 && !(await this.isCompacted(before))
    await printResult(context, request, { plan: work.plan, writer, before, isUndoable })
  }

  private async noteCopy(): Promise<void> {
    if (!this.work.keepsCopy) return
    await note(this.context, `The old keys stay in ${this.work.path}, where a repeated command finds them.`)
  }

  /** Runs a step with a progress line. */
  private async step(label: string, run: () => Promise<void>, total?: number): Promise<void> {
    this.done = 0
    const progress = showProgress(this.context, label, () => this.done, total)
    try {
      await run()
    } finally {
      await progress.stop()
    }
  }

  private leaseLookup(): Rules['isAlive'] {
    const known = new Map<number, boolean>()
    return async (lease) => {
      if (known.size === defaultLimits.leases) known.clear()
      const isAlive = known.get(lease) ?? (await this.hasLease(lease))
      known.set(lease, isAlive)
      return isAlive
    }
  }

  private async hasLease(lease: number): Promise<boolean> {
    try {
      await this.client.leases.timeToLive(lease, { timeoutMs: this.request.timeoutMs })
      return true
    } catch (error) {
      if (isNitroError(error, 'LeaseNotFound')) return false
      throw error
    }
  }

  /** Only for notes after the last write, so a failure to find out does not fail the run. */
  private isCompacted(revision: number): Promise<boolean> {
    const { selection, timeoutMs } = this.request
    return this.client.store.get(selection.start, { revision, timeoutMs }).then(
      () => false,
      (error: unknown) => isNitroError(error, 'Compacted'),
    )
  }
}

function otherCluster(id: string, own: string): NitroError {
  const whose = /^0+$/.test(id) ? 'etcd' : `cluster ${id.slice(0, 8)}`
  return withHint(
    new NitroError(
      'InvalidArgument',
      `the backup is of ${whose}, and this is cluster ${own.slice(0, 8)}; nothing was changed`,
    ),
    'if it is the right file, add --other-cluster; a restored or recovered cluster has another id than its earlier backups',
  )
}

function explainHistory(error: unknown): never {
  if (!isNitroError(error, 'Compacted')) throw error
  throw withHint(error, 'nothing was changed; take the keys from a backup with --from FILE')
}
