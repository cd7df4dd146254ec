/** `nitrostate logs NAME`: fetches the output of a service's instances from the runners, and prints it. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import { wantedKey } from '../../platform/runner/codec.ts'
import type { LogLine, LogsQuery } from '../../platform/runner/codec.ts'
import type { OfHost, RunnerFailure } from '../../platform/runner/index.ts'
import { untilInterrupted } from '../app.ts'
import { integer } from '../arguments.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { ExitWith, exitCodes } from '../exit-codes.ts'
import { reportFailure } from '../failure.ts'
import { millisecondsOf } from '../measures.ts'
import { namespaceOf, addNamespaceOptions, addServiceArgument } from '../namespace.ts'
import { writeText, type OutputFormat } from '../output.ts'
import { withDeployScope } from '../run/scope.ts'
import { withRunners } from '../runner/client.ts'

interface Options {
  readonly follow?: true
  readonly tail?: number
  readonly since?: number
  readonly instance?: number
}

const tailDefault = 100
const all = Number.MAX_SAFE_INTEGER

const examples = `
Each line has its time, the host and number of its instance, and its stream: out, err, or runner for
what the runner says. Exit code 5 means that a runner did not answer, so lines may be missing.

Examples:
  nitrostate logs helloworld --follow           # the last lines, and new ones until Ctrl-C
  nitrostate logs helloworld --since 10m        # all lines of the last ten minutes
  nitrostate logs helloworld -o json            # a JSON object for each line
  nitrostate logs helloworld -o value | wc -l   # only what the service has written`

export function logsCommand(context: CliContext): Command {
  return addServiceArgument(addNamespaceOptions(declareCommand('logs', 'reads')), '<name>')
    .description('print what the instances of a service have written, on all hosts')
    .option('-f, --follow', 'go on with new lines, until Ctrl-C')
    .addOption(
      new Option(
        '--tail <count>',
        `newest lines of each instance, or "all" (default: ${tailDefault}; with --since: all)`,
      ).argParser((value) => (value === 'all' ? all : integer(0)(value))),
    )
    .addOption(
      new Option('--since <time>', 'only lines of the last 10m, 2h or 1d, or from 2030-01-31T12:00 on').argParser(
        (value) => parseSince(value, context.clock.wallMs()),
      ),
    )
    .addOption(new Option('--instance <number>', 'only lines of this instance').argParser(integer(1)))
    .addHelpText('after', examples)
    .action((name: string, { follow, since, instance, tail }: Options, self: Command) =>
      printLogs(context, self, {
        namespace: namespaceOf(context, self),
        name,
        since,
        instance,
        follow: follow === true,
        tail: tail ?? (since === undefined ? tailDefault : all),
      }),
    )
}

function parseSince(value: string, nowMs: number): number {
  const at = /^\d{4}-\d\d-\d\d/.test(value) ? Date.parse(value) : nowMs - millisecondsOf(value)
  if (Number.isNaN(at)) throw new InvalidArgumentError('Expected a time such as 30s, 10m, 2h, 1d or 2030-01-31T12:00.')
  return Math.max(0, Math.floor(at))
}

function printLogs(context: CliContext, command: Command, query: LogsQuery): Promise<void> {
  return withDeployScope(context, command, async ({ client, output, timeoutMs }) => {
    const { fetchLogs } = await import('../../platform/runner/index.ts')
    const { clock, scheduler } = context
    const { namespace, name, follow } = query
    // Logs are retained for a while after their service is removed, so an unknown service is not yet an error.
    const isKnown = (await client.store.get(wantedKey(query), { consistency: 'committed' })) !== undefined
    const unknown = `there is no service ${name} in ${namespace}`
    if (!isKnown && follow) await note(context, `${unknown}; its lines will follow when it is run`)
    let hasLines = false
    let isComplete = true
    const take = (lines: readonly OfHost<LogLine>[]): Promise<void> => {
      hasLines = true
      return print(context, output, lines)
    }
    const silent = (silence: RunnerFailure): void => {
      isComplete = false
      void note(context, unreachableHostText(silence))
    }
    await untilInterrupted(context, async (signal) => {
      const asked = await withRunners(context, client, timeoutMs, (runners) =>
        fetchLogs({ ...runners, clock, scheduler, signal, take, silent }, query),
      )
      if (follow || signal.aborted) return
      if (!hasLines && !isKnown) throw new NitroError('NotFound', `${unknown}; see "nitrostate services"`)
      if (asked === 0) {
        const message = 'Unavailable: no runner is there, and runners have the logs'
        throw await reportFailure(context, exitCodes.unavailable, message, 'see "nitrostate service host list"')
      }
      if (!isComplete) throw new ExitWith(exitCodes.unavailable)
    })
  })
}

function unreachableHostText({ host, error }: RunnerFailure): string {
  const reason = isNitroError(error, 'ServiceNotFound') ? 'its runner is gone' : messageOf(error)
  return escapeText(`${host} does not answer, so its lines are missing: ${reason}`)
}

function print(context: CliContext, format: OutputFormat, lines: readonly OfHost<LogLine>[]): Promise<void> {
  const each = (line: (one: OfHost<LogLine>) => string, of = lines): string =>
    of.map((one) => `${line(one)}\n`).join('')
  if (format === 'table') return context.stdout.write(each(formatLine))
  if (format === 'value') {
    const written = lines.filter(({ stream }) => stream !== 'runner')
    return writeText(
      context,
      each(({ text }) => text, written),
    )
  }
  return writeText(
    context,
    each(({ at, host, instance, stream, text }) =>
      JSON.stringify({ time: new Date(at), host, instance, stream, text }),
    ),
  )
}

/** Formats a line for reading. Control characters are escaped even for a pipe, which often ends at a terminal. */
function formatLine({ at, host, instance, stream, text }: OfHost<LogLine>): string {
  const local = new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, -1).replace('T', ' ')
  return `${local} ${host}/${instance} ${stream.padEnd(6)} ${text}`.replaceAll(/[^\t]+/g, escapeText)
}
