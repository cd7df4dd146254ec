/**
 * `nitrostate service stream list|read|groups|retry|discard|rewind|set|remove`: inspects and configures the event streams that apps use with
 * `app.stream`, and retries dead letters.
 */
import { Command, InvalidArgumentError, Option } from 'commander'
import { age, integer, size } from '../../arguments.ts'
import { untilInterrupted, withApp } from '../../app.ts'
import { escapeText } from '../../bytes-text.ts'
import { declareCommand, type Effect } from '../../command-effect.ts'
import type { CliContext } from '../../context.ts'
import { hintLine } from '../../failure.ts'
import { printEach } from '../../json-output.ts'
import { printList } from '../../listing.ts'
import { Measure } from '../../measures.ts'
import { addNamespaceOptions, confirm, yesOption } from '../../namespace.ts'
import { printDone, printRecord } from '../../output.ts'
import { eventsOf, groupsOf, otherNamespaces, removeStream, setStream, settle } from '../../streams.ts'
import type { LetterFlags, ReadFlags, Retention } from '../../streams.ts'

type Start = NonNullable<ReadFlags['from']>

const examples = `
Examples:
  nitrostate service stream read orders --from latest --follow
  nitrostate service stream groups orders                 # how far each group is
  nitrostate service stream read orders.dead.billing      # what billing has given up, and why
  nitrostate service stream retry orders billing          # give these events to billing again
  nitrostate service stream rewind orders billing --to 2026-01-31T12:00Z
  nitrostate service stream set orders --retain-size 1G --retain-time 30d`

export function streamCommand(context: CliContext): Command {
  return new Command('stream')
    .description('look at streams and their groups, and retry dead letters')
    .addHelpText('after', examples)
    .addCommand(listCommand(context))
    .addCommand(readCommand(context))
    .addCommand(groupsCommand(context))
    .addCommand(retryCommand(context))
    .addCommand(discardCommand(context))
    .addCommand(rewindCommand(context))
    .addCommand(setCommand(context))
    .addCommand(removeCommand(context))
}

const subcommand = (name: string, effect: Effect, description: string): Command =>
  addNamespaceOptions(declareCommand(name, effect)).description(description).argument('<stream>', 'name of the stream')

function listCommand(context: CliContext): Command {
  return addNamespaceOptions(declareCommand('list', 'reads'))
    .description('list the streams of the namespace')
    .action((_options: unknown, command: Command) =>
      withApp(context, command, async (scope) => {
        const { client, namespace, output = 'table', timeoutMs } = scope
        const prefix = `${namespace}/`
        const streams = []
        for await (const stream of client.streams.list({ prefix, timeoutMs })) streams.push(stream)
        const showsDelayed = streams.some(({ delayed = 0 }) => delayed > 0)
        const rows = streams.map(({ name, first, next, bytes, groups, delayed }) => {
          const row = {
            name: name.slice(prefix.length),
            events: next - first,
            last: next - 1,
            sizeBytes: Measure.size(bytes),
            groups,
          }
          return showsDelayed ? Object.assign(row, { delayed }) : row
        })
        await printList(context, output, rows, { main: 'name', what: 'streams' })
        const others = output === 'table' ? await otherNamespaces(scope) : []
        if (others.length === 0) return
        const hint = `other namespaces have streams: ${others.join(', ')}; see "nitrostate service stream list --namespace ${others[0]}"`
        await context.stderr.write(hintLine(escapeText(hint), context.invocation))
      }),
    )
}

function readCommand(context: CliContext): Command {
  return subcommand('read', 'reads', 'print the events of a stream as JSON, one on each line')
    .addOption(
      new Option(
        '--from <start>',
        'earliest (default), latest, a sequence, or a time such as 2026-01-31T12:00Z',
      ).argParser(parseStart),
    )
    .addOption(new Option('--limit <count>', 'print at most this many events').argParser(integer(1)))
    .option('-f, --follow', 'wait for more events, until Ctrl-C')
    .action((name: string, flags: ReadFlags, command: Command) =>
      withApp(context, command, (scope) =>
        untilInterrupted(context, async (signal) => {
          await printEach(context, scope.output ?? 'jsonl', eventsOf(scope, name, flags, signal))
        }),
      ),
    )
}

function groupsCommand(context: CliContext): Command {
  return subcommand('groups', 'reads', 'list the groups of a stream: how far they are, and their dead letters').action(
    (name: string, _options: unknown, command: Command) =>
      withApp(context, command, async (scope) => {
        const rows = await groupsOf(scope, name)
        await printList(context, scope.output ?? 'table', rows, { main: 'group', what: 'groups' })
      }),
  )
}

const letterOption = (): Option =>
  new Option('--letter <sequence>', 'only the dead letter with this sequence in STREAM.dead.GROUP').argParser(
    integer(1),
  )

function retryCommand(context: CliContext): Command {
  return subcommand('retry', 'changes', 'give a group its dead letters again, each once')
    .argument('<group>', 'name of the group')
    .addOption(letterOption())
    .addOption(new Option('--all-groups', 'give the events to the other groups a second time, too').conflicts('letter'))
    .action(async (name: string, group: string, flags: LetterFlags, command: Command) => {
      await withApp(context, command, async (scope) => {
        const { count: retried, dropped } = await settle(scope, 'retry', name, group, flags)
        await printRecord(context, scope.output ?? 'table', { retried }, 'retried')
        if (dropped === 0) return
        const hint = `retention had dropped ${dropped} of the dead letters; see "nitrostate service stream set ${name}.dead.${group}"`
        await context.stderr.write(hintLine(hint, context.invocation))
      })
    })
}

function discardCommand(context: CliContext): Command {
  return subcommand('discard', 'changes', 'give up the dead letters of a group')
    .argument('<group>', 'name of the group')
    .addOption(letterOption())
    .addOption(yesOption())
    .action(async (name: string, group: string, flags: LetterFlags, command: Command) => {
      const what = flags.letter === undefined ? 'all dead letters' : `the dead letter ${flags.letter}`
      await confirm(context, command, escapeText(`Discard ${what} of the group ${group} of ${name}?`))
      await withApp(context, command, async (scope) => {
        const { count: discarded } = await settle(scope, 'discard', name, group, flags)
        await printRecord(context, scope.output ?? 'table', { discarded }, 'discarded')
      })
    })
}

function rewindCommand(context: CliContext): Command {
  return subcommand('rewind', 'changes', 'move a group to another event, also while its consumers run')
    .argument('<group>', 'name of the group')
    .addOption(
      new Option('--to <start>', 'earliest, latest, a sequence, or a time such as 2026-01-31T12:00Z')
        .argParser(parseStart)
        .makeOptionMandatory(),
    )
    .action(async (name: string, group: string, { to }: { readonly to: Start }, command: Command) => {
      await withApp(context, command, async ({ app, output = 'table', timeoutMs }) => {
        await printRecord(context, output, await app.stream(name).rewind(group, to, { timeoutMs }), 'position')
      })
    })
}

function setCommand(context: CliContext): Command {
  return subcommand('set', 'changes', 'set the retention of a stream, or create one; prints its settings')
    .addOption(new Option('--partitions <count>', 'for a new stream: 1 to 256 (default: 8)').argParser(integer(1, 256)))
    .addOption(new Option('--retain-size <size>', 'how much stays, such as 500K, 64M or 1G').argParser(size))
    .addOption(new Option('--retain-time <time>', 'how long events stay, such as 30m, 12h or 7d').argParser(age))
    .action(async (name: string, retention: Retention, command: Command) => {
      await withApp(context, command, async (scope) => {
        const { partitions, retainBytes, retainMs } = await setStream(scope, name, retention)
        const row = { partitions, retainBytes: Measure.size(retainBytes), retainMs: Measure.time(retainMs) }
        await printRecord(context, scope.output ?? 'table', row, 'retainBytes')
      })
    })
}

function removeCommand(context: CliContext): Command {
  return subcommand('remove', 'changes', 'remove a stream with its events and groups, or one group')
    .option('--group <name>', 'remove only this group')
    .addOption(yesOption())
    .action(async (name: string, { group }: { readonly group?: string }, command: Command) => {
      const what = escapeText(group === undefined ? `the stream ${name}` : `the group ${group} of ${name}`)
      await confirm(context, command, `Remove ${what}?`)
      await withApp(context, command, async (scope) => {
        await removeStream(scope, name, group)
        await printDone(context, scope.output ?? 'table', { removed: group ?? name }, `Removed ${what}.`)
      })
    })
}

function parseStart(value: string): Start {
  if (value === 'earliest' || value === 'latest') return value
  if (/^\d+$/.test(value)) return integer(1)(value)
  if (/^\d{4}-\d\d-\d\d/.test(value) && Date.parse(value) >= 0) return new Date(value)
  throw new InvalidArgumentError('Expected earliest, latest, a sequence, or a time such as 2026-01-31T12:00Z.')
}
