/** `nitrostate bench put|get`: measures the throughput and latency of a running cluster in a closed loop. */
import { Command, Option } from 'commander'
import { hex, messageOf, utf8 } from '../../../base/index.ts'
import type { Consistency } from '../../api/index.ts'
import type { Client } from '../../client/index.ts'
import { duration, integer } from '../arguments.ts'
import { keySource, numberedKey, readableValue } from '../bench/keys.ts'
import { startLoad, type LoadOptions, type LoadResult } from '../bench/load.ts'
import { benchReport, reportText } from '../bench/report.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import type { OutputFormat } from '../output.ts'
import { showProgress } from '../progress.ts'
import { consistencyOption, openClient, sharedOptions, addSharedOptions } from '../shared-options.ts'

interface BenchOptions {
  readonly clients: number
  readonly conns: number
  readonly total?: number
  readonly duration?: number
  readonly keySize: number
  readonly valueSize: number
  readonly keySpace: number
  readonly sequential?: true
}

interface GetOptions extends BenchOptions {
  readonly consistency: Consistency
  readonly fill: boolean
}

/** One run of a command, with its connections and keys. */
interface Run {
  readonly context: CliContext
  readonly options: BenchOptions
  readonly clients: readonly Client[]
  readonly prefix: Uint8Array
  readonly key: (sequence: number) => Uint8Array
  readonly timeoutMs: number
  readonly output: OutputFormat
  readonly signal: AbortSignal
}

/** Random bytes in the prefix, so that no two runs have the same one. */
const prefixBytes = 6

const examples = `
The keys are numbers under a new, random prefix, such as bench/3f9c01d2a7e4/00000042. They are
deleted at the end, also after Ctrl-C. The load slows other clients down, and fills the history.

Examples:
  nitrostate bench put --clients 100 --conns 4 --total 100000
  nitrostate bench get --consistency committed --duration 10s -o json`

export function benchCommand(context: CliContext): Command {
  return new Command('bench')
    .description('measure throughput and latency of a running cluster')
    .addHelpText('after', examples)
    .addCommand(benchPut(context))
    .addCommand(benchGet(context))
}

function benchPut(context: CliContext): Command {
  return addBenchOptions(declareCommand('put', 'changes'))
    .description('measure writes')
    .action((options: BenchOptions, command: Command) =>
      withRun(context, command, options, (run) => {
        const { clients, key, timeoutMs } = run
        const value = readableValue(options.valueSize, context.random)
        return measure(run, 'put', (sequence, client) =>
          store(clients, client).put(key(sequence), value, { timeoutMs }),
        )
      }),
    )
}

function benchGet(context: CliContext): Command {
  return addBenchOptions(declareCommand('get', 'changes'))
    .description('measure reads; first writes every key once')
    .addOption(consistencyOption())
    .option('--no-fill', 'write nothing, and measure reads of keys that do not exist')
    .action((options: GetOptions, command: Command) =>
      withRun(context, command, options, async (run) => {
        const { clients, key, timeoutMs, signal } = run
        if (options.fill) await fill(run)
        if (signal.aborted) return note(context, 'Interrupted before the first read.')
        const { consistency } = options
        return measure(run, `get ${consistency}`, (sequence, client) =>
          store(clients, client).get(key(sequence), { timeoutMs, consistency }),
        )
      }),
    )
}

function addBenchOptions(command: Command): Command {
  return addSharedOptions(command)
    .addOption(
      new Option('--clients <count>', 'number of requests in progress at the same time')
        .argParser(integer(1, 100_000))
        .default(100),
    )
    .addOption(
      new Option('--conns <count>', 'number of connections that the requests share')
        .argParser(integer(1, 1000))
        .default(4),
    )
    .addOption(
      new Option('--total <count>', 'number of requests (default: 10000, or no limit with --duration)').argParser(
        integer(1),
      ),
    )
    .addOption(new Option('--duration <time>', 'stop after this time, such as 10s').argParser(duration))
    .addOption(
      new Option('--key-size <bytes>', 'size of each key after its prefix, in bytes')
        .argParser(integer(1, 1024))
        .default(8),
    )
    .addOption(
      new Option('--value-size <bytes>', 'size of each value, in bytes').argParser(integer(0, 1 << 20)).default(256),
    )
    .addOption(
      new Option('--key-space <count>', 'number of different keys').argParser(integer(1, 2 ** 32)).default(10_000),
    )
    .option('--sequential', 'use the keys in order instead of at random')
}

function store(clients: readonly Client[], client: number): Client['store'] {
  return (clients[client % clients.length] as Client).store
}

/** Connects, and afterwards deletes the keys of the run. Signals only end the load, since one Ctrl-C under npx arrives twice. */
async function withRun(
  context: CliContext,
  command: Command,
  options: BenchOptions & { readonly fill?: boolean },
  work: (run: Run) => Promise<void>,
): Promise<void> {
  const shared = sharedOptions(context, command)
  const { timeoutMs, output = 'table' } = shared
  const prefix = `bench/${hex(context.random.bytes(prefixBytes))}/`
  const keys = { ...options, prefix: utf8(prefix), sequential: options.sequential === true }
  const key = keySource(keys, context.random)
  const clients: Client[] = []
  try {
    const wanted = Math.min(options.conns, options.clients)
    for (let at = 0; at < wanted; at++) clients.push(await openClient(context, shared, shared.endpoints))
    const interrupt = new AbortController()
    const unlisten = context.onInterrupt(() => interrupt.abort())
    try {
      await work({ context, options, clients, prefix: keys.prefix, key, timeoutMs, output, signal: interrupt.signal })
    } finally {
      if (options.fill !== false) await deleteKeys(context, store(clients, 0), prefix, timeoutMs)
      unlisten()
    }
  } finally {
    await Promise.all(clients.map((client) => client.close()))
  }
}

/** A failure does not hide the result or the error of the load. */
async function deleteKeys(
  context: CliContext,
  from: Client['store'],
  prefix: string,
  timeoutMs: number,
): Promise<void> {
  try {
    await from.deleteRange({ prefix }, { atomic: false, timeoutMs })
  } catch (error) {
    const remedy = `delete them with "${context.invocation} del --prefix ${prefix}"`
    await note(context, `Warning: keys may be left (${escapeText(messageOf(error))}); ${remedy}.`)
  }
}

async function measure(run: Run, subject: string, send: LoadOptions['send']): Promise<void> {
  const { context, options, output, signal } = run
  const { clients, duration: durationMs } = options
  const total = options.total ?? (durationMs === undefined ? 10_000 : undefined)
  const result = await runLoad(run, subject, { clients, total, durationMs, send })
  if (signal.aborted) await note(context, 'Interrupted. These are the results up to then.')
  const report = benchReport(subject, clients, run.clients.length, result)
  if (output === 'table') await context.stdout.write(reportText(report))
  else if (output === 'value') await context.stdout.write(`${report.perSecond}\n`)
  else await context.stdout.write(`${JSON.stringify(report, undefined, output === 'json' ? 2 : undefined)}\n`)
}

async function fill(run: Run): Promise<void> {
  const { context, options, clients, prefix, timeoutMs } = run
  const value = readableValue(options.valueSize, context.random)
  await runLoad(run, 'writing keys', {
    clients: Math.max(64, options.clients),
    total: options.keySpace,
    durationMs: undefined,
    send: (sequence, client) =>
      store(clients, client).put(numberedKey(sequence, options.keySize, prefix), value, { timeoutMs }),
  })
}

/** Runs a load with a progress line. */
async function runLoad(
  { context, signal }: Run,
  label: string,
  options: Omit<LoadOptions, 'clock' | 'signal'>,
): Promise<LoadResult> {
  const load = startLoad({ ...options, clock: context.clock, signal })
  const progress = showProgress(context, label, load.done, options.total)
  try {
    return await load.result
  } finally {
    await progress.stop()
  }
}
