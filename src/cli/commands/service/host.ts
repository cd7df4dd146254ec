/** `nitrostate service host list|drain|resume|end`: manages the machines that run services. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { NitroError, isNitroError, silentLogger } from '../../../../base/index.ts'
import {
  drain,
  waitUntilDrained,
  resumeAfterRestore,
  readHosts,
  resume,
  isPausedAfterRestore,
  unplacedServices,
} from '../../../platform/runner/deploy/index.ts'
import { homePath } from '../../../server/index.ts'
import { declareCommand } from '../../command-effect.ts'
import { restoredBackupHint } from '../../hints.ts'
import { escapeText } from '../../bytes-text.ts'
import { note, type CliContext } from '../../context.ts'
import { hintLine, withHint } from '../../failure.ts'
import { printList } from '../../listing.ts'
import { Measure, mebibyte } from '../../measures.ts'
import { printDone } from '../../output.ts'
import { withDeployScope } from '../../run/scope.ts'
import { sharedOptions, addSharedOptions } from '../../shared-options.ts'

export function hostCommand(context: CliContext): Command {
  const group = new Command('host').description('list the machines that run services, and empty one')
  for (const command of [listCommand, drainCommand, resumeCommand, endCommand]) group.addCommand(command(context))
  return group
}

function listCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('list', 'reads'))
    .description('list the hosts')
    .action((_flags: unknown, command: Command) =>
      withDeployScope(context, command, async (scope) => {
        const { output } = scope
        const rows = (await readHosts(scope)).map(({ name, host, isDrained, placed }) => {
          const drained = placed.length === 0 ? 'drained' : 'draining'
          const labels = Object.entries(host?.labels ?? {}).map((pair) => pair.join('='))
          return {
            name,
            state: isDrained ? drained : host === undefined ? 'away' : 'up',
            instances: placed.length,
            memoryBytes: host && Measure.size(host.memoryMb * mebibyte),
            node: host?.node,
            address: host?.address,
            labels: output === 'table' ? labels.join(' ') : labels,
          }
        })
        const hint = '"nitrostate service runner" makes this machine one'
        await printList(context, output, rows, { main: 'name', what: 'hosts', hint })
        if (await isPausedAfterRestore(scope))
          await context.stderr.write(hintLine(restoredBackupHint, context.invocation))
      }),
    )
}

function drainCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('drain', 'changes'))
    .description('move all instances off a host, and place none there until it is resumed')
    .argument('<name>', 'name of the host')
    .option('--no-wait', 'do not wait until the host is empty')
    .action(async (name: string, { wait }: { readonly wait: boolean }, command: Command) => {
      await withDeployScope(context, command, async (scope) => {
        const ran = await drain(scope, name)
        if (wait) await waitUntilDrained(scope, name, ran)
        for (const line of wait ? await unplacedServices(scope, ran) : [])
          await note(context, `warning: ${escapeText(line)}`)
        const state = wait ? 'runs nothing' : 'is being drained'
        const sentence = `${name} ${state}; "${context.invocation} service host resume ${name}" ends this.`
        await printDone(context, scope.output, { name, state: wait ? 'drained' : 'draining' }, sentence)
      })
    })
}

function resumeCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('resume', 'changes'))
    .description('let a drained host run services again, and a restored backup start its services')
    .argument('[name]', 'name of the host')
    .action(async (name: string | undefined, _flags: unknown, command: Command) => {
      await withDeployScope(context, command, async (scope) => {
        if (name !== undefined) await resume(scope, name)
        const restored = await resumeAfterRestore(scope)
        const sentences = [
          ...(name === undefined ? [] : [`${name} takes instances again.`]),
          ...(restored ? ['The services of this restored backup start.'] : []),
        ]
        const nothing = 'The cluster is not paused after a restore. To resume a drained host, name it.'
        await printDone(context, scope.output, { resumed: name, restored }, sentences.join('\n') || nothing)
      })
    })
}

function endCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('end', 'standalone'), ['output'])
    .description('end the services that a stopped server or runner has left on this machine; needs no cluster')
    .argument('<dir>', 'its data directory')
    .action(async (dir: string, _flags: unknown, command: Command) => {
      const { endServices, openMachine } = await import('../../../platform/runner/index.ts')
      const { clock, scheduler } = context
      const places = [join(homePath(dir), 'services/runner'), homePath(dir)]
      const directory = places.find((one) => existsSync(join(one, 'instances')))
      if (directory === undefined) throw new NitroError('InvalidArgument', `found no files of a runner in ${dir}`)
      try {
        const machine = openMachine({ directory, nitrostate: [], clock, scheduler, logger: silentLogger })
        const ran = await endServices(machine, scheduler).finally(() => machine.close())
        const names = ran.map(({ place }) => `${place.namespace}/${place.name} ${place.instance}`)
        const sentence = names.length === 0 ? 'No service ran.' : `Ended ${escapeText(names.join(', '))}.`
        await printDone(context, sharedOptions(context, command).output ?? 'table', { ended: names }, sentence)
      } catch (error) {
        if (!isNitroError(error, 'DirectoryLocked')) throw error
        throw withHint(error, 'stop it or its server first, or use "nitrostate service host drain NAME"')
      }
    })
}
