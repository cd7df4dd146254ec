/** `nitrostate call SERVICE ENDPOINT`: calls an endpoint of a service, with flags derived from its input schema. */
import type { Command } from 'commander'
import { withApp } from '../app.ts'
import { callService } from '../call/call-service.ts'
import { directRoute, type CallRoute } from '../call/route.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { addServiceArgument } from '../namespace.ts'
import { addCallOptions, gatewayOf } from '../service-shorthand.ts'
import { sharedOptions } from '../shared-options.ts'

const examples = `
After the endpoint every flag is a field of its input; options of nitrostate go before the service.
The word "call" may be left out, unless a built-in command has the name of the service.
Exit code 3 means that there is no such service or endpoint.

Examples:
  nitrostate helloworld call --name Jane
  nitrostate helloworld                   # list its endpoints
  nitrostate helloworld call --help       # list the fields of an endpoint
  nitrostate -o json shop order --address.city Bern --item tea --item milk
  nitrostate call shop order --json order.json
  nitrostate call --gateway https://api.example helloworld call`

export function callCommand(context: CliContext): Command {
  return addServiceArgument(addCallOptions(declareCommand('call', 'may change')), '<service>', String)
    .description('call an endpoint of a service; prints its answer')
    .argument('[endpoint]', 'name of the endpoint; without it, they are listed')
    .argument('[flags...]', 'fields of the input, such as --name Jane')
    .addHelpText('after', examples)
    .action(
      async (service: string, endpoint: string | undefined, flags: string[], _options: unknown, command: Command) => {
        const call = (route: CallRoute): Promise<void> =>
          callService(context, command, route, { service, endpoint, flags })
        const gateway = gatewayOf(context, command)
        if (gateway === undefined) return withApp(context, command, (scope) => call(directRoute(scope)))
        const { gatewayRoute } = await import('../call/gateway-route.ts')
        const { identity, user, token } = sharedOptions(context, command).login ?? {}
        if (identity !== undefined && (user ?? token) === undefined)
          await note(context, 'A gateway does not see your identity file, so this call has no login.')
        await call(await gatewayRoute(context, command, gateway))
      },
    )
}
