/** The top-level commands of `nitrostate`. The code of each is loaded only for a command line that needs it. */
import type { Command } from 'commander'
import { declareCommand } from './command-effect.ts'
import type { CliContext } from './context.ts'

/** What some commands need to know about the command line. */
export interface CommandLine {
  /** The tree that the command becomes a part of. */
  readonly root: Command
  /** How many words follow `--`. */
  readonly childWords: number
}

type LoadCommand = () => Promise<(context: CliContext, line: CommandLine) => Command>

/** The heading of the commands that help does not list. */
export const hiddenHeading = 'Hidden:'

/** By the headings of the help, in the order in which a new user needs them. */
export const commandTable: Readonly<Record<string, Readonly<Record<string, LoadCommand>>>> = {
  'Cluster:': {
    dev: async () => (await import('./commands/dev.ts')).devCommand,
    server: async () => (await import('./commands/server.ts')).serverCommand,
    status: async () => (await import('./commands/status.ts')).statusCommand,
    health: async () => (await import('./commands/health.ts')).healthCommand,
    config: async () => (await import('./commands/config.ts')).clusterConfigCommand,
    member: async () => (await import('./commands/member.ts')).memberCommand,
    transfer: async () => (await import('./commands/transfer.ts')).transferCommand,
    hash: async () => (await import('./commands/hash.ts')).hashCommand,
    bench: async () => (await import('./commands/bench.ts')).benchCommand,
  },
  'Keys:': {
    put: async () => (await import('./commands/put.ts')).putCommand,
    get: async () => (await import('./commands/get.ts')).getCommand,
    del: async () => (await import('./commands/del.ts')).delCommand,
    range: async () => (await import('./commands/range.ts')).rangeCommand,
    watch: async () => (await import('./commands/watch.ts')).watchCommand,
    txn: async () => (await import('./commands/txn.ts')).txnCommand,
    lease: async () => (await import('./commands/lease.ts')).leaseCommand,
    history: async () => (await import('./commands/history.ts')).historyCommand,
    compact: async () => (await import('./commands/compact.ts')).compactCommand,
    program: async () => (await import('./commands/program.ts')).programCommand,
  },
  'Locks:': {
    lock: async () => (await import('./commands/lock.ts')).lockCommand,
    elect: async () => (await import('./commands/lock.ts')).electCommand,
    observe: async () => (await import('./commands/observe.ts')).observeCommand,
    locks: async () => (await import('./commands/locks.ts')).locksCommand,
  },
  'Services:': {
    new: async () => (await import('./commands/new.ts')).newCommand,
    run: async () => (await import('./commands/run.ts')).runCommand,
    services: async () => (await import('./commands/services.ts')).servicesCommand,
    call: async () => (await import('./commands/call.ts')).callCommand,
    logs: async () => (await import('./commands/logs.ts')).logsCommand,
    service: async () => (await import('./commands/service/group.ts')).serviceCommand,
    gateway: async () => (await import('./commands/gateway.ts')).gatewayCommand,
  },
  'Documents:': {
    doc: async () => (await import('./commands/doc.ts')).docCommand,
    mesh: async () => (await import('./commands/mesh.ts')).meshCommand,
  },
  'Draws:': {
    draw: async () => (await import('./commands/draw.ts')).drawCommand,
  },
  'Access:': {
    invite: async () => (await import('./commands/invite.ts')).inviteCommand,
    login: async () => (await import('./commands/login.ts')).loginCommand,
    env: async () => (await import('./commands/env.ts')).envCommand,
    trust: async () => (await import('./commands/trust.ts')).trustCommand,
    auth: async () => (await import('./commands/auth.ts')).authCommand,
    user: async () => (await import('./commands/user.ts')).userCommand,
    role: async () => (await import('./commands/role.ts')).roleCommand,
  },
  'Backup:': {
    snapshot: async () => (await import('./commands/snapshot.ts')).snapshotCommand,
    export: async () => (await import('./commands/export.ts')).exportCommand,
    import: async () => (await import('./commands/import.ts')).importCommand,
  },
  'Other:': {
    completion: async () => (await import('./commands/completion.ts')).completionCommand,
    help: () => Promise.resolve(helpCommand),
  },
  [hiddenHeading]: {
    __complete: async () => (await import('./commands/completion.ts')).completeCommand,
  },
}

/** Only for the list of commands: `help` is replaced by `--help` before the command line is parsed. */
function helpCommand(): Command {
  return declareCommand('help', 'standalone')
    .description('print help for a command')
    .argument('[command...]', 'the command')
    .option('--all', 'list every command, the shared options and the exit codes')
}
