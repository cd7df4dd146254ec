/** `nitrostate service manifest` and `service build`: run a service without a runner. Neither needs a cluster. */
import { type Command, InvalidArgumentError } from 'commander'
import { homePath } from '../../../server/index.ts'
import { declareCommand } from '../../command-effect.ts'
import type { CliContext } from '../../context.ts'
import type { ManifestFlags } from '../../manifest/write.ts'
import { namespaceName, serviceNameParser } from '../../namespace.ts'

const manifestExamples = `
The settings come from nitrostate.json. It prints the commands that build and apply the files.

Examples:
  nitrostate service manifest --image images.example/shop:1.2
  nitrostate service manifest billing --namespace shop --invite @invite.txt`

const buildExamples = `
It leaves the folder as it is. The Dockerfile of "nitrostate service manifest" runs this command.

Examples:
  nitrostate service build . /opt/shop    # then /opt/shop/start runs the service`

export function manifestCommand(context: CliContext): Command {
  const command = declareCommand('manifest', 'standalone')
  return command
    .description('write a Dockerfile, and the files that run a service in Kubernetes')
    .argument('[folder]', 'the folder of the service (default: this folder)')
    .option('--image <image>', "the image that pods pull (default: the service's name)", imageName)
    .option(
      '--name <name>',
      'name of the service (default: that in package.json, or of the folder)',
      serviceNameParser(command),
    )
    .option(
      '--namespace <name>',
      'namespace of the service, not that of Kubernetes (default: "default")',
      namespaceName,
    )
    .option('--invite <invite>', 'also write the Secret with this invite; @FILE or - reads it')
    .option('--dir <dir>', 'where to write (default: deploy, in the folder)')
    .option('--force', 'replace files that differ')
    .addHelpText('after', manifestExamples)
    .action(async (folder: string | undefined, flags: ManifestFlags) => {
      const { writeManifests } = await import('../../manifest/write.ts')
      await writeManifests(context, homePath(folder ?? '.'), flags)
    })
}

export function buildCommand(context: CliContext): Command {
  return declareCommand('build', 'standalone')
    .description('install and build a copy of a service as a runner does, for an image')
    .argument('<folder>', 'the folder of the service')
    .argument('<target>', 'a new or empty folder, which gets the code and the script "start"')
    .addHelpText('after', buildExamples)
    .action(async (folder: string, target: string) => {
      const { buildService } = await import('../../manifest/build.ts')
      await buildService(context, homePath(folder), homePath(target))
    })
}

function imageName(value: string): string {
  if (/^[a-z\d][\w.:/@-]*$/i.test(value)) return value
  throw new InvalidArgumentError('Expected the name of an image, such as images.example/shop:1.2.')
}
