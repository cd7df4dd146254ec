/**
 * `nitrostate service namespace add|list|remove`: manages namespaces, which separate the services of different teams.
 */
import { Command } from 'commander'
import { isNitroError } from '../../../../base/index.ts'
import { wantedPrefix } from '../../../platform/runner/codec.ts'
import { addNamespace, developerRole, readNamespaces, removeNamespace } from '../../../platform/runner/deploy/index.ts'
import { declareCommand } from '../../command-effect.ts'
import type { CliContext } from '../../context.ts'
import { confirm, namespaceName, yesOption } from '../../namespace.ts'
import { printDone, printRows } from '../../output.ts'
import { withDeployScope } from '../../run/scope.ts'
import { addSharedOptions } from '../../shared-options.ts'

export function namespaceCommand(context: CliContext): Command {
  const group = new Command('namespace').description('add, list and remove namespaces of services')
  for (const command of [add, list, remove]) group.addCommand(command(context))
  return group
}

function add(context: CliContext): Command {
  return addSharedOptions(declareCommand('add', 'changes'))
    .description('make a namespace, and the role NAME/developer for those who run services in it')
    .argument('<name>', 'name of the namespace', namespaceName)
    .action(async (name: string, _flags: unknown, command: Command) => {
      await withDeployScope(context, command, async (scope) => {
        await addNamespace(scope, name)
        const invite = `${context.invocation} invite --user NAME --role ${developerRole(name)}`
        const sentence = `The namespace ${name} is there. To let somebody run services in it: ${invite}`
        await printDone(context, scope.output, { added: name, role: developerRole(name) }, sentence)
      })
    })
}

function list(context: CliContext): Command {
  return addSharedOptions(declareCommand('list', 'reads'))
    .description('list the namespaces, with the number of their services where you may see it')
    .action((_flags: unknown, command: Command) =>
      withDeployScope(context, command, async (scope) => {
        const rows = []
        for (const name of await readNamespaces(scope)) {
          const services = await scope.client.store.range({ prefix: wantedPrefix(name), countOnly: true }).then(
            ({ count }) => count,
            (error: unknown) => (isNitroError(error, 'PermissionDenied') ? undefined : Promise.reject(error)),
          )
          rows.push({ name, services })
        }
        await printRows(context, scope.output, rows, 'name')
      }),
    )
}

function remove(context: CliContext): Command {
  return addSharedOptions(declareCommand('remove', 'changes'))
    .description('remove a namespace without services, and its role; settings and data stay')
    .argument('<name>', 'name of the namespace', namespaceName)
    .addOption(yesOption())
    .action(async (name: string, _flags: unknown, command: Command) => {
      await confirm(context, command, `Remove the namespace ${name}?`)
      await withDeployScope(context, command, async (scope) => {
        await removeNamespace(scope, name)
        await printDone(context, scope.output, { removed: name }, `Removed the namespace ${name}.`)
      })
    })
}
