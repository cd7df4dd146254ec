/** Prints what a revert would do, or has done. */
import { shellLine } from '../../server/index.ts'
import { displayBytes } from '../bytes-text.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { printListing } from '../listing.ts'
import { printRecord, type Row } from '../output.ts'
import { changesIn, isChange } from './plan.ts'
import type { Action, Counts, Plan } from './plan.ts'
import type { Request } from './request.ts'
import type { PlanWriter } from './writer.ts'

/** A run that has come to its end. */
export interface Result {
  readonly plan: Plan
  readonly writer: PlanWriter
  /** The cluster's revision before the first write. */
  readonly before: number
  /** Whether the history still has that revision. */
  readonly isUndoable: boolean
}

const keysText = (count: number): string => `${count} ${count === 1 ? 'key' : 'keys'}`

/** Lists the keys that differ on standard output, and sums them up on standard error. */
export async function printPlan(context: CliContext, request: Request, plan: Plan): Promise<void> {
  async function* rows(): AsyncIterable<Row> {
    for await (const { action, key, modRevision } of plan.steps()) {
      request.signal.throwIfAborted()
      const reason = isChange(action) ? undefined : action
      yield { action: reason === undefined ? action : 'skip', reason, modRevision: modRevision || undefined, key }
    }
  }
  const limit = request.output === 'table' ? undefined : Infinity
  await printListing(context, request.output, { main: 'key', limit, what: 'differences' }, rows)
  const { counts } = plan
  const would = `create ${keysText(counts.create)}, update ${counts.update} and delete ${counts.delete}`
  const others = `${plan.unchanged} unchanged, ${plan.kept} kept, ${plan.length - changesIn(counts)} skipped`
  await note(context, `Nothing was changed. Without --dry-run, this would ${would} (${others}).`)
  await explain(context, request, plan, counts)
}

/** Throws if keys could not be written, after it has printed the result. */
export async function printResult(context: CliContext, request: Request, result: Result): Promise<void> {
  const { plan, writer, before, isUndoable } = result
  const { counts, transactions } = writer
  const row = {
    created: counts.create,
    updated: counts.update,
    deleted: counts.delete,
    unchanged: plan.unchanged,
    kept: plan.kept,
    skipped: plan.length - changesIn(counts) - counts.conflict,
    conflicts: counts.conflict,
    transactions,
    revision: writer.revision || before,
    undoRevision: isUndoable ? before : undefined,
  }
  await printRecord(context, request.output, row, 'revision')
  if (transactions > 1) await note(context, `It took ${transactions} transactions, so readers saw the steps between.`)
  if (isUndoable) await note(context, undoNote(context, request, before))
  else if (transactions > 0) {
    await note(context, `warning: revision ${before} has been compacted, so only a backup can undo this run.`)
  }
  await explain(context, request, plan, counts)
  if (counts.conflict > 0) {
    const error = new Error(
      `others changed ${keysText(counts.conflict)} meanwhile, which the revert has left as they are`,
    )
    throw withHint(error, 'to overwrite those changes too, repeat the command')
  }
  if (counts['too-large'] > 0) {
    const error = new Error(`the cluster's limits are too low for ${keysText(counts['too-large'])}`)
    throw withHint(
      error,
      'raise the limit with "nitrostate config cluster set value-bytes BYTES", and repeat the command',
    )
  }
}

/** Names a key that should have been written. Keys with leases are only counted, since leaving them is the rule. */
export async function noteLeft(context: CliContext, key: Uint8Array, reason: Action): Promise<void> {
  if (reason !== 'conflict' && reason !== 'too-large') return
  const erase = context.stderr.isTerminal ? '\r\u001b[K' : ''
  await note(context, `${erase}${reason === 'conflict' ? 'changed meanwhile' : 'too large'}: ${displayBytes(key)}`)
}

/** Says how to return to the revision before the first write. */
export function undoNote({ invocation }: CliContext, { selectionWords, leased }: Request, before: number): string {
  const leases = leased === 'skip' ? [] : ['--leased', 'attach']
  // Revision 0 is an empty cluster, and can't be read.
  const words = before === 0 ? ['del'] : ['snapshot', 'revert', '--rev', String(before), '--delete-new', ...leases]
  return `To undo this: ${invocation} ${shellLine([...words, ...selectionWords])}`
}

/** Says why keys are skipped, or why there is nothing to do. */
async function explain(context: CliContext, request: Request, plan: Plan, counts: Counts): Promise<void> {
  const { source, onlyMissing } = request
  if (plan.kept > 0 && !onlyMissing)
    await note(context, `Kept: ${keysText(plan.kept)} created since; "--delete-new" deletes such keys.`)
  const reasons = {
    leased: 'with a lease, then or now; "--leased attach" includes them',
    'lease-ended': 'whose lease has ended; "--leased permanent" puts them back without one',
    lock: 'of locks or elections, which are never changed',
  } as const
  for (const reason of ['leased', 'lease-ended', 'lock'] as const) {
    if (counts[reason] > 0) await note(context, `Skipped: ${keysText(counts[reason])} ${reasons[reason]}.`)
  }
  if (plan.length + plan.kept > 0) return
  const found =
    plan.unchanged === 0
      ? 'The range has no keys, then or now. Documents, streams and the records of apps are not keys.'
      : 'The keys are already as they were.'
  const earlier = 'revision' in source ? `an earlier revision than ${source.revision}` : 'an older backup'
  await note(context, `${found} If some are missing or wrong, take ${earlier}.`)
}
