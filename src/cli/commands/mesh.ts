/**
 * `nitrostate mesh members|publish|watch|run`: declares the commands that join a gossip mesh, as applications do with
 * `openMesh`.
 */
import { Command } from 'commander'
import { endpoint, endpointList, integer, listenAddress, wordList } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { largeIntegersOption } from '../large-integers.ts'
import { addSharedOptions } from '../shared-options.ts'

const examples = `
A mesh is processes that find each other and gossip, without a cluster. Each of these commands is a
member for as long as it runs.

Examples:
  nitrostate mesh run shed --listen 127.0.0.1:7500
  nitrostate mesh members shed --join 127.0.0.1:7500
  nitrostate mesh watch shed opened --join 127.0.0.1:7500
  nitrostate mesh publish shed opened '{"by":"ann"}' --join 127.0.0.1:7500`

export function meshCommand(context: CliContext): Command {
  const member = (name: 'members' | 'publish' | 'watch' | 'run', description: string): Command => {
    const command: Command = declareCommand(name, 'standalone')
      .description(description)
      .argument('<mesh>', 'name of the mesh')
      .option('--join <host:port,...>', 'addresses of members; one that answers is enough', endpointList)
      .option('--identity <file>', 'identity file, for a mesh whose members have them (default: none)')
      .option('--users <name,...>', "users to admit besides the identity's; shop/ for a namespace", wordList)
      .option('--insecure', 'allow plain text beyond loopback')
      // Loaded here, because no other command needs gossip.
      .action(async () => (await import('../mesh.ts')).meshActions[name](context, command))
    return name === 'run' ? command : addSharedOptions(command, ['output', 'timeout'])
  }
  return new Command('mesh')
    .description('show, watch and join processes that gossip without a cluster')
    .addHelpText('after', examples)
    .addCommand(member('members', 'list the members of a mesh'))
    .addCommand(
      member('publish', 'send a value to the subscribers of a topic')
        .argument('<topic>', 'name of the topic')
        .argument('<json>', 'the value')
        .addOption(largeIntegersOption()),
    )
    .addCommand(
      member('watch', 'print who comes and goes, or the messages of topics, until Ctrl-C')
        .argument('[topic...]', 'topics to print in place of members')
        .option('--limit <count>', 'stop after this many lines', integer(1)),
    )
    .addCommand(
      member('run', 'be a member that others and web pages join through, until SIGTERM or Ctrl-C')
        .option('--listen <host:port>', 'address to listen on', listenAddress, '127.0.0.1:7500')
        .option('--advertise <host:port>', 'address that others dial (default: that of --listen)', endpoint)
        .option('--allow-origin <url,...>', 'web pages that may join, by their origins (default: none)', wordList)
        .option('--metrics-listen <host:port>', 'address at which /metrics is answered (default: none)', endpoint),
    )
}
