/**
 * `nitrostate service ...`: groups the subcommands that manage services, their settings, streams, queues, hosts,
 * namespaces and runners.
 */
import { Command } from 'commander'
import type { CliContext } from '../../context.ts'
import { configCommand } from './config.ts'
import { hostCommand } from './host.ts'
import { buildCommand, manifestCommand } from './manifest.ts'
import { namespaceCommand } from './namespace.ts'
import { queueCommand } from './queue.ts'
import { streamCommand } from './stream.ts'
import { removeCommand, startCommand, stopCommand, updateCommand } from './update.ts'
import { runnerCommand } from './runner.ts'

export function serviceCommand(context: CliContext): Command {
  const commands: readonly ((context: CliContext) => Command)[] = [
    // In the order of the help page.
    updateCommand,
    startCommand,
    stopCommand,
    removeCommand,
    configCommand,
    streamCommand,
    queueCommand,
    hostCommand,
    namespaceCommand,
    runnerCommand,
    manifestCommand,
    buildCommand,
  ]
  const group = new Command('service').description(
    'manage services, their settings, streams, queues, hosts and namespaces',
  )
  for (const command of commands) group.addCommand(command(context))
  return group
}
