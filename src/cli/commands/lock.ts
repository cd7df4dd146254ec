/**
 * `nitrostate lock NAME [-- COMMAND...]` and `nitrostate elect NAME [VALUE] [-- COMMAND...]`: hold a lock or a
 * leadership while a command runs, or until Ctrl-C.
 */
import { hostname } from 'node:os'
import { type Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import type { AcquireOptions } from '../../api/index.ts'
import { duration, lifetime } from '../arguments.ts'
import { splitOperands } from '../child.ts'
import { declareCommand } from '../command-effect.ts'
import type { CommandLine } from '../command-table.ts'
import type { CliContext } from '../context.ts'
import { holdFor } from '../hold-lock.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

interface Options {
  readonly ttl: number
  readonly wait?: number
  readonly maxHold?: number
  readonly label?: string
  readonly namespace?: string
  readonly grace: number
}

const childText = (what: string): string => `
The command gets the variables NITROSTATE_NAME, NITROSTATE_TOKEN, NITROSTATE_LEASE and
NITROSTATE_ENDPOINTS, and its exit code becomes the exit code of nitrostate. Exit code 4 means that
the ${what} was lost: then the command gets SIGTERM, and SIGKILL after --grace.`

const lockExamples = `${childText('lock')}

Examples:
  nitrostate lock nightly -- ./backup.sh             # wait for the lock, then run the script
  nitrostate lock nightly --wait 0 -- ./backup.sh    # if others hold the lock: exit code 1
  nitrostate lock nightly                            # hold the lock until Ctrl-C`

const electExamples = `${childText('leadership')}

Examples:
  nitrostate elect scheduler host-a -- ./scheduler    # run it on one host at a time
  nitrostate observe scheduler                        # see who leads`

/** Runs a command under a lock. */
export function lockCommand(context: CliContext, { childWords }: CommandLine): Command {
  return holdOptions(addSharedOptions(declareCommand('lock', 'changes')))
    .description('run a command while holding a lock, or hold the lock until Ctrl-C')
    .usage('[options] <name> [-- command...]')
    .argument('<name>', 'name of the lock')
    .argument('[command...]', 'command to run; without it, the lock is held until Ctrl-C')
    .addHelpText('after', lockExamples)
    .action((_name: string, _command: readonly string[], options: Options, self: Command) => {
      const [own, child] = splitOperands(self, childWords)
      const [name = ''] = operands(own, 1)
      return withClient(context, self, ({ sync }, shared) =>
        holdFor(context, shared, {
          name,
          child,
          graceMs: options.grace,
          acquire: (signal) => sync.lock(name, { ...acquireOptions(options), signal }),
        }),
      )
    })
}

/** Runs a command as a leader. */
export function electCommand(context: CliContext, { childWords }: CommandLine): Command {
  return holdOptions(addSharedOptions(declareCommand('elect', 'changes')))
    .description('run a command while leading an election, or lead until Ctrl-C')
    .usage('[options] <name> [value] [-- command...]')
    .argument('<name>', 'name of the election')
    .argument('[value]', `text that "nitrostate observe" prints for this leader (default: the host's name)`)
    .argument('[command...]', 'command to run; without it, this process leads until Ctrl-C')
    .addHelpText('after', electExamples)
    .action((_name: string, _value: unknown, _command: readonly string[], options: Options, self: Command) => {
      const [own, child] = splitOperands(self, childWords)
      const [name = '', value = hostname()] = operands(own, 2)
      return withClient(context, self, ({ sync }, shared) =>
        holdFor(context, shared, {
          name,
          child,
          graceMs: options.grace,
          acquire: (signal) => sync.leader(name, { ...acquireOptions(options), value, signal }),
        }),
      )
    })
}

function holdOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--ttl <time>', 'others may take over when this process has been silent for this time')
        .argParser(lifetime)
        .default(10_000, '10s'),
    )
    .addOption(
      new Option(
        '--wait <time>',
        'how long to wait while others hold it; 0: do not wait (default: no limit)',
      ).argParser(waitTime),
    )
    .addOption(
      new Option(
        '--max-hold <time>',
        'give it up after this time, even if the command still runs (default: no limit)',
      ).argParser(duration),
    )
    .option('--label <text>', 'text that "nitrostate locks" shows for this holder')
    .option('--namespace <namespace>', 'namespace of the name; equal names in different namespaces are independent')
    .addOption(
      new Option('--grace <time>', 'how long the command may take to end after SIGTERM')
        .argParser(duration)
        .default(10_000, '10s'),
    )
}

function waitTime(text: string): number {
  return text === '0' ? 0 : duration(text)
}

function acquireOptions({ ttl, wait, maxHold, label, namespace }: Options): AcquireOptions {
  return { ttlMs: ttl, waitMs: wait, maxHoldMs: maxHold, label, namespace }
}

function operands(own: readonly string[], countMax: number): readonly string[] {
  if (own.length === 0) throw new NitroError('InvalidArgument', '<name> is missing before "--"')
  if (own.length <= countMax) return own
  throw new NitroError('InvalidArgument', 'too many arguments; put "--" before a command to run')
}
