/**
 * `nitrostate locks [PREFIX]`: lists the locks, elections and other synchronization primitives that have holders or
 * waiters. Its options also list and remove scheduled jobs.
 */
import { type Command, Option } from 'commander'
import { NitroError, latin1, withoutUndefined } from '../../../base/index.ts'
import type { JobStatus, SyncKind } from '../../api/index.ts'
import { oneOf } from '../arguments.ts'
import { displayBytes, escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { printList } from '../listing.ts'
import { announce } from '../namespace.ts'
import { type OutputFormat, type Row, printRecord } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const kinds: readonly SyncKind[] = ['lock', 'rwlock', 'semaphore', 'leader', 'doubleBarrier', 'once', 'assign']

interface Flags {
  readonly kind?: SyncKind
  readonly namespace?: string
  readonly jobs?: boolean
  readonly removeJob?: string
}

export function locksCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('locks', 'may change'))
    .description('list the locks, leaderships and jobs that are held or waited for')
    .argument('[prefix]', 'list only names that begin with this prefix')
    .addOption(oneOf(new Option('--kind <kind>', 'list only this kind'), kinds))
    .option('--namespace <namespace>', 'list only this namespace (default: all)')
    .addOption(
      new Option('--jobs', 'list scheduled jobs with their last and next runs, retired ones too').conflicts('kind'),
    )
    .addOption(
      new Option(
        '--remove-job <name>',
        'remove the record of a retired job, in the given namespace or else the empty one',
      ).conflicts(['kind', 'jobs']),
    )
    .action(async (prefix: string | undefined, { kind, namespace, jobs, removeJob }: Flags, command: Command) => {
      if (removeJob !== undefined) {
        if (prefix !== undefined) throw new NitroError('InvalidArgument', '--remove-job takes one name, and no prefix')
        return remove(context, command, removeJob, namespace)
      }
      return withClient(context, command, async ({ sync }, { output = 'table', timeoutMs }) => {
        if (jobs === true) {
          const rows = (await sync.jobs(withoutUndefined({ namespace, prefix, timeoutMs }))).map((job) =>
            jobRow(job, output),
          )
          return printList(context, output, rows, { main: 'name', what: 'jobs' })
        }
        const listed = await sync.list(withoutUndefined({ kind, namespace, prefix, timeoutMs }))
        const rows = listed.map(({ holder, kind, namespace, name, item, holding, waiting }) => ({
          kind,
          namespace,
          name: output === 'table' ? displayName(name) : name,
          item,
          holding,
          waiting,
          token: holder?.token,
          lease: holder?.lease,
          label: holder?.label,
        }))
        await printList(context, output, rows, { main: 'name', what: 'locks' })
      })
    })
}

async function remove(
  context: CliContext,
  command: Command,
  name: string,
  namespace: string | undefined,
): Promise<void> {
  await announce(context, command)
  await withClient(context, command, async ({ sync }, { output = 'table', timeoutMs }) => {
    if (await sync.removeJob(name, { namespace, timeoutMs }))
      return printRecord(context, output, { removed: name }, 'removed')
    throw new NitroError(
      'NotFound',
      `there is no job "${escapeText(name)}" in this namespace; see "nitrostate locks --jobs"`,
    )
  })
}

function jobRow(job: JobStatus, output: OutputFormat): Row {
  const { namespace, name, schedule, runner, waiting, lastRun, failures } = job
  const row = {
    namespace,
    name,
    schedule,
    runner: runner && (runner.label || `lease ${runner.lease}`),
    last: timeText(lastRun?.scheduledMs),
    outcome: lastRun?.outcome,
    next: timeText(job.nextMs),
    overdue: job.isOverdue,
    error: lastRun?.error,
  }
  if (output === 'table') return row
  return { ...row, waiting, failures, started: timeText(lastRun?.startedMs), ended: timeText(lastRun?.endedMs) }
}

/** `toJSON` gives null for a time beyond the calendar, which a very long interval has. */
function timeText(timeMs: number | undefined): string | undefined {
  return new Date(timeMs ?? Number.NaN).toJSON() ?? undefined
}

/** Internal names begin with a zero byte and `n`. They are shown without that prefix, and marked as built in. */
function displayName(name: Uint8Array): Uint8Array | string {
  return latin1(name).startsWith('\0n') ? `${displayBytes(name.subarray(2))} (built in)` : name
}
