/**
 * `nitrostate env add|use|remove|list`: manages named environments, which select the cluster, identity and namespace
 * that commands use.
 */
import { dirname, join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { identityPath } from '../../identity/index.ts'
import { homePath } from '../../server/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { environmentsPath, localName, readEnvironments, writeEnvironments, type Environments } from '../environments.ts'
import { identityOf } from '../identity.ts'
import { namespaceName } from '../namespace.ts'
import { printRows, type OutputFormat } from '../output.ts'
import { addSharedOptions } from '../shared-options.ts'

const examples = `
An environment is an identity, which names its cluster, and a namespace. It holds for all commands.
NITROSTATE_ENV names one for a single shell or command.

Examples:
  nitrostate env add prod --namespace shop    # one without an identity yet
  nitrostate env use prod
  nitrostate login nsi1.AbC...                # writes into the one in use
  nitrostate env add test ada.json            # one with an identity that is there
  nitrostate env use local                    # back to this machine`

export function envCommand(context: CliContext): Command {
  return new Command('env')
    .description('manage environments: the cluster and namespace that commands use')
    .addHelpText('after', examples)
    .addCommand(addCommand(context))
    .addCommand(useCommand(context))
    .addCommand(removeCommand(context))
    .addCommand(listCommand(context))
}

function addCommand(context: CliContext): Command {
  return declareCommand('add', 'standalone')
    .description('add an environment')
    .argument('<name>', 'name of the environment')
    .argument('[identity]', 'its identity file, which stays where it is (default: one that "login" makes)')
    .addOption(new Option('--namespace <name>', 'its namespace of services').argParser(namespaceName))
    .action(async (name: string, file: string | undefined, { namespace }: { readonly namespace?: string }) => {
      if (!/^[a-z\d][\w-]{0,62}$/i.test(name)) {
        throw new NitroError('InvalidArgument', `"${name}" is no name: it has up to 63 letters, digits, "-" and "_"`)
      }
      const { use, added } = await readEnvironments(context)
      if (name === localName || added.some((one) => one.name === name)) {
        throw new NitroError('InvalidArgument', `there is an environment ${name} already`)
      }
      const own = join(dirname(environmentsPath(context)), 'environments', `${name}.json`)
      const identity = file === undefined ? own : resolve(homePath(file))
      if (file !== undefined) await identityOf(context, identity)
      await writeEnvironments(context, { use, added: [...added, { name, identity, namespace }] })
      const then = file === undefined ? `, then "${context.invocation} login INVITE"` : ''
      await note(context, `Added ${name}. Next: "${context.invocation} env use ${name}"${then}.`)
    })
}

function useCommand(context: CliContext): Command {
  return declareCommand('use', 'standalone')
    .description('make all commands use an environment')
    .argument('<name>', 'name of the environment')
    .action(async (name: string) => {
      const environments = await readEnvironments(context)
      if (name !== localName) checkKnown(environments, name)
      await writeEnvironments(context, { ...environments, use: name })
      await note(context, `All commands use ${name}.`)
      for (const variable of ['NITROSTATE_ENV', 'NITROSTATE_IDENTITY', 'NITROSTATE_ENDPOINTS']) {
        if (context.environment[variable])
          await note(context, `But in this shell ${variable} is set, which takes precedence.`)
      }
    })
}

function removeCommand(context: CliContext): Command {
  return declareCommand('remove', 'standalone')
    .description('remove an environment; its identity file stays')
    .argument('<name>', 'name of the environment')
    .action(async (name: string) => {
      if (name === localName) throw new NitroError('InvalidArgument', `the environment ${localName} is built in`)
      const environments = await readEnvironments(context)
      const identity = checkKnown(environments, name)
      const use = environments.use === name ? localName : environments.use
      await writeEnvironments(context, { use, added: environments.added.filter((one) => one.name !== name) })
      await note(context, `Removed ${name}, but not ${identity}. All commands use ${use}.`)
    })
}

function listCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('list', 'standalone'), ['output'])
    .description('list the environments, and show which is in use')
    .action(async (_options: unknown, command: Command) => {
      const { use, added } = await readEnvironments(context)
      const local = { name: localName, identity: identityPath(context.environment), namespace: undefined }
      const { NITROSTATE_ENV: asked, NITROSTATE_IDENTITY: named } = context.environment
      const rows = []
      for (const { name, identity, namespace } of [local, ...added]) {
        // An environment whose identity file is missing or damaged is listed without a user.
        const known = identity === undefined ? undefined : await identityOf(context, identity).catch(() => undefined)
        const inUse = !named && name === (asked || use)
        rows.push({ name, inUse, namespace, user: known?.user, endpoints: known?.content.endpoints, identity })
      }
      await printRows(context, command.optsWithGlobals<{ output?: OutputFormat }>().output ?? 'table', rows, 'name')
      if (named) await note(context, 'None is in use, because NITROSTATE_IDENTITY is set.')
    })
}

/** The identity file of an environment. Throws `NotFound`. */
function checkKnown({ added }: Environments, name: string): string {
  const found = added.find((one) => one.name === name)
  if (found !== undefined) return found.identity
  const names = [localName, ...added.map((one) => one.name)].join(', ')
  throw new NitroError('NotFound', `there is no environment "${name}"; there are ${names}`)
}
