/** `nitrostate snapshot list|merge`: shows what a continuous backup can restore, and writes one point of it as a backup. */
import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { type Command, InvalidArgumentError } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { millisecondsOf } from '../../server/index.ts'
import { integer } from '../arguments.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { keyFileOption } from '../key-file.ts'
import { printList } from '../listing.ts'
import { printRecord } from '../output.ts'
import { withPercentage } from '../progress.ts'
import { addSharedOptions, sharedOptions } from '../shared-options.ts'

interface Flags {
  readonly keyFile?: string
  readonly at?: number
  readonly before?: number
  readonly cluster?: string
}

const examples = `
Without --at and --before, the backup has the newest point.
With --key-file, it is encrypted to that key.

Examples:
  nitrostate snapshot merge archive newest.snap
  nitrostate snapshot merge archive before.snap --at 6m
  nitrostate snapshot merge archive before.snap --at 2027-03-01T14:05:00Z
  nitrostate snapshot merge archive before.snap --before 1207`

export function listCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('list', 'standalone'), ['output'])
    .description('verify a continuous backup, and list the spans of time that it can restore')
    .argument('<folder>', 'folder with the files of the backup')
    .addOption(keyFileOption())
    .action(async (folder: string, { keyFile }: Flags, command: Command) => {
      checkFolder(folder)
      const { listArchive } = await import('../../node/index.ts')
      const chains = await withPercentage(context, 'verifying', (onProgress) =>
        listArchive({ folder, keyFile, onProgress }),
      )
      const rows = chains.flatMap(({ head, end, cluster }) => {
        if (head === undefined || end === undefined) return []
        const { base, environment, member } = head
        const times = { from: new Date(base.timeMs).toJSON(), to: new Date(end.timeMs).toJSON() }
        return { ...times, firstRevision: base.revision, lastRevision: end.revision, cluster, environment, member }
      })
      rows.sort((a, b) => Date.parse(a.from) - Date.parse(b.from))
      await printList(context, sharedOptions(context, command).output ?? 'table', rows, {
        main: 'to',
        what: 'spans of time',
      })
      for (const { name, head, problems } of chains) {
        if (head === undefined && problems.length === 0)
          await note(context, `${name} is a full backup without changes.`)
        for (const problem of problems.slice(0, 3)) await note(context, `Warning: ${escapeText(problem)}.`)
      }
      if (chains.some(({ problems, isAbandoned }) => problems.length > 0 && !isAbandoned))
        throw new NitroError('SnapshotInvalid', `files in ${folder} are missing or cannot be read`)
    })
}

export function mergeCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('merge', 'standalone'), ['output'])
    .description('write one point of a continuous backup as an ordinary backup')
    .argument('<folder>', 'folder with the files of the backup')
    .argument('<file>', 'file to write')
    .option('--at <time>', 'the state at this time with its zone, or this long ago, such as 6m', (value) =>
      timeOf(value, context.clock.wallMs()),
    )
    .option('--before <revision>', 'the last point before this revision', integer(1))
    .option('--cluster <id>', 'use only the files of this cluster, if the folder has several histories')
    .addOption(keyFileOption())
    .addHelpText('after', examples)
    .action(async (folder: string, out: string, { at, before, cluster, keyFile }: Flags, command: Command) => {
      checkFolder(folder)
      checkFolder(dirname(out))
      const { mergeArchive } = await import('../../node/index.ts')
      const interrupt = new AbortController()
      const stop = context.onInterrupt(() => interrupt.abort(new Error('interrupted')))
      const options = { folder, out, keyFile, cluster, atMs: at, beforeRevision: before, signal: interrupt.signal }
      const { timeMs, revision, clusterId, environment, warnings } = await withPercentage(
        context,
        'merging',
        (onProgress) => mergeArchive({ ...options, onProgress }),
      ).finally(stop)
      const row = { file: out, time: new Date(timeMs).toJSON(), revision, clusterId, environment }
      await printRecord(context, sharedOptions(context, command).output ?? 'table', row, 'file')
      for (const warning of warnings) await note(context, `Warning: ${escapeText(warning)}.`)
    })
}

function checkFolder(folder: string): void {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new NitroError('NotFound', `${folder} is not a folder on this machine`)
}

/** A time without a zone is refused, because a wrong guess would restore another hour. */
function timeOf(value: string, nowMs: number): number {
  const isAbsolute = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)$/.test(value)
  const timeMs = isAbsolute ? Date.parse(value) : nowMs - millisecondsOf(value)
  if (!Number.isNaN(timeMs)) return timeMs
  throw new InvalidArgumentError('Expected an age such as 6m, or a time with its zone, such as 2027-03-01T14:05:00Z.')
}
