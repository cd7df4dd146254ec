/** `nitrostate service update|start|stop|remove`: changes the desired state of a deployed service. */
import { Command } from 'commander'
import { NitroError } from '../../../../base/index.ts'
import { deploy, waitForRemoval, remove } from '../../../platform/runner/deploy/index.ts'
import type { Change } from '../../../platform/runner/deploy/index.ts'
import { integer } from '../../arguments.ts'
import type { CliContext } from '../../context.ts'
import { announce, confirm, usesNamespace, usesService, yesOption } from '../../namespace.ts'
import { printDone } from '../../output.ts'
import { settingsOf, usesSettings } from '../../run/settings.ts'
import type { SettingFlags } from '../../run/settings.ts'
import { withSite } from '../../run/site.ts'
import { tell } from '../../run/telling.ts'

interface Waiting {
  readonly wait: boolean
}

const examples = `
What is not mentioned stays as it was. New code comes with "run".

Examples:
  nitrostate service update shop --instances 3
  nitrostate service update shop --env LEVEL=debug --unset TRACE
  nitrostate service update shop --to 4        # "services shop --releases" lists them
  nitrostate service update shop --restart     # after a setting has changed`

function named(name: string, description: string): Command {
  return usesService(usesNamespace(new Command(name)), '<name>').description(description)
}

async function change(context: CliContext, command: Command, name: string, wish: Change): Promise<void> {
  await announce(context, command)
  await withSite(context, command, async (site) => {
    const deployed = await deploy(site, { namespace: site.namespace, name }, wish, { by: site.by })
    await tell(context, site, deployed, { waits: command.opts<Waiting>().wait })
  })
}

/** Changes how a service runs. */
export function updateCommand(context: CliContext): Command {
  return usesSettings(named('update', 'change how a service runs, or go back to an earlier release'))
    .option('--to <release>', 'go back to this release, one of the last five', integer(1))
    .option('--restart', 'replace all instances, one at a time, although nothing has changed')
    .addHelpText('after', examples)
    .action((name: string, flags: SettingFlags & Pick<Change, 'to' | 'restart'>, command: Command) => {
      const wish = { ...settingsOf(flags), to: flags.to, restart: flags.restart }
      if (Object.values(wish).some((value) => value !== undefined)) return change(context, command, name, wish)
      const message = `say what is to change, such as --instances 3 or --restart; new code comes with "nitrostate run"`
      throw new NitroError('InvalidArgument', message)
    })
}

/** Starts a stopped service. */
export function startCommand(context: CliContext): Command {
  return named('start', 'start a service that was stopped')
    .option('--no-wait', 'do not wait until it is ready')
    .action((name: string, _flags: Waiting, command: Command) => change(context, command, name, { running: true }))
}

/** Stops the instances of a service, and keeps everything else. */
export function stopCommand(context: CliContext): Command {
  return named('stop', 'end the instances of a service until it is started again')
    .option('--no-wait', 'do not wait until they have ended')
    .action((name: string, _flags: Waiting, command: Command) => change(context, command, name, { running: false }))
}

/** Stops a service and deletes its releases. */
export function removeCommand(context: CliContext): Command {
  return named('remove', 'end a service and delete its releases; its settings and data stay')
    .addOption(yesOption())
    .option('--no-wait', 'do not wait until its instances have ended')
    .action(async (name: string, { wait }: Waiting, command: Command) => {
      await announce(context, command)
      await confirm(context, command, `Remove ${name} and its releases?`)
      await withSite(context, command, async (site) => {
        const service = { namespace: site.namespace, name }
        await remove(site, service)
        if (wait) await waitForRemoval(site, service)
        await printDone(context, site.output, { removed: name }, `Removed ${name}.`)
      })
    })
}
