/** `nitrostate service update|start|stop|remove`: changes the desired state of a deployed service. */
import type { Command } from 'commander'
import { NitroError } from '../../../../base/index.ts'
import { deploy, readHosts, waitForRemoval, remove } from '../../../platform/runner/deploy/index.ts'
import type { Change } from '../../../platform/runner/deploy/index.ts'
import { integer } from '../../arguments.ts'
import { escapeText } from '../../bytes-text.ts'
import { declareCommand, type Effect } from '../../command-effect.ts'
import { note, type CliContext } from '../../context.ts'
import { announce, confirm, addNamespaceOptions, addServiceArgument, yesOption } from '../../namespace.ts'
import { printDone } from '../../output.ts'
import { settingsOf, addSettingOptions } from '../../run/settings.ts'
import type { SettingFlags } from '../../run/settings.ts'
import { withDeployScope } from '../../run/scope.ts'
import { reportRollout } from '../../run/rollout-progress.ts'

interface WaitFlag {
  readonly wait: boolean
}

const examples = `
What is not mentioned stays as it was. New code comes with "run".

Examples:
  nitrostate service update shop --instances 3
  nitrostate service update shop --env LEVEL=debug --unset TRACE
  nitrostate service update shop --to 4        # "services shop --releases" lists them
  nitrostate service update shop --restart     # after a setting has changed`

function subcommand(name: string, effect: Effect, description: string): Command {
  return addServiceArgument(addNamespaceOptions(declareCommand(name, effect)), '<name>').description(description)
}

async function change(context: CliContext, command: Command, name: string, request: Change): Promise<void> {
  await withDeployScope(context, command, async (scope) => {
    const deployed = await deploy(scope, { namespace: scope.namespace, name }, request, { by: scope.by })
    await reportRollout(context, scope, deployed, { waits: command.opts<WaitFlag>().wait })
  })
}

/** Changes how a service runs. */
export function updateCommand(context: CliContext): Command {
  return addSettingOptions(
    subcommand('update', 'may change', 'change how a service runs, or go back to an earlier release'),
  )
    .option('--to <release>', 'go back to this release, one of the last five', integer(1))
    .option('--restart', 'replace all instances, one at a time, although nothing has changed')
    .addHelpText('after', examples)
    .action(async (name: string, flags: SettingFlags & Pick<Change, 'to' | 'restart'>, command: Command) => {
      const request = { ...settingsOf(flags), to: flags.to, restart: flags.restart }
      if (Object.values(request).some((value) => value !== undefined)) {
        await announce(context, command)
        return change(context, command, name, request)
      }
      const message = `say what is to change, such as --instances 3 or --restart; new code comes with "nitrostate run"`
      throw new NitroError('InvalidArgument', message)
    })
}

/** Starts a stopped service. */
export function startCommand(context: CliContext): Command {
  return subcommand('start', 'changes', 'start a service that was stopped')
    .option('--no-wait', 'do not wait until it is ready')
    .action((name: string, _flags: WaitFlag, command: Command) => change(context, command, name, { running: true }))
}

/** Stops the instances of a service, and keeps everything else. */
export function stopCommand(context: CliContext): Command {
  return subcommand('stop', 'changes', 'end the instances of a service until it is started again')
    .option('--no-wait', 'do not wait until they have ended')
    .action((name: string, _flags: WaitFlag, command: Command) => change(context, command, name, { running: false }))
}

/** Stops a service and deletes its releases. */
export function removeCommand(context: CliContext): Command {
  return subcommand('remove', 'changes', 'end a service and delete its releases; its settings and data stay')
    .addOption(yesOption())
    .option('--no-wait', 'do not wait until its instances have ended')
    .action(async (name: string, { wait }: WaitFlag, command: Command) => {
      await confirm(context, command, `Remove ${name} and its releases?`)
      await withDeployScope(context, command, async (scope) => {
        const service = { namespace: scope.namespace, name }
        // Read first, because the removal deletes the placements.
        const hosts = await readHosts(scope)
        await remove(scope, service)
        if (wait) await waitForRemoval(scope, service)
        await printDone(context, scope.output, { removed: name }, `Removed ${name}.`)
        for (const { name: hostName, host, placed } of hosts) {
          if (host !== undefined || !placed.some((one) => one.namespace === scope.namespace && one.name === name))
            continue
          await note(
            context,
            escapeText(`The runner of ${hostName} is down, so ${name} may run there until it is back.`),
          )
        }
      })
    })
}
