/** `nitrostate services [NAME]`: lists the services, or the instances or releases of one service. */
import type { Command } from 'commander'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { addNamespaceOptions, addServiceArgument } from '../namespace.ts'
import { printInstances, printReleases, printServices } from '../run/lists.ts'
import { withDeployScope } from '../run/scope.ts'

export function servicesCommand(context: CliContext): Command {
  return addServiceArgument(addNamespaceOptions(declareCommand('services', 'reads')), '[name]')
    .description('list the services, or the instances of one')
    .option('--releases', 'list the releases of this service that are kept')
    .action(async (name: string | undefined, { releases }: { readonly releases?: true }, command: Command) => {
      if (name === undefined && releases === true) command.error('error: --releases needs the name of a service')
      await withDeployScope(context, command, (scope) => {
        if (name === undefined) return printServices(context, scope)
        return (releases === true ? printReleases : printInstances)(context, scope, name)
      })
    })
}
