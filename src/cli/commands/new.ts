/** `nitrostate new NAME`: scaffolds a service project that `nitrostate run` can deploy. */
import { basename, resolve } from 'node:path'
import { type Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { homePath, shellLine } from '../../server/index.ts'
import { oneOf } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import type { CommandLine } from '../command-table.ts'
import { note, type CliContext } from '../context.ts'
import { isReservedWord } from '../service-shorthand.ts'
import { linkPackage, templates, writeProject } from '../templates/write.ts'

interface Options {
  readonly template: 'app' | 'http' | 'worker'
  readonly javascript?: true
  readonly link?: true
}

/** Names that collide with the gateway's own paths, or with the prefix of internal names. */
const reservedNames = ['livez', 'readyz', 'metrics', 'nitro', 'nitrostate']

const examples = `
The code is TypeScript if this Node runs it (from 22.18 on), else JavaScript.

Examples:
  nitrostate new helloworld               # an app with one endpoint
  nitrostate new site --template http     # a program that listens on PORT
  nitrostate new mailer --template worker # a background program
  nitrostate new helloworld --link        # after "git clone": let tests and editors find nitrostate`

export function newCommand(context: CliContext, { root }: CommandLine): Command {
  return declareCommand('new', 'standalone')
    .description('write a new service into a folder')
    .argument('<name>', 'name of the service and its folder; may be a path')
    .addOption(oneOf(new Option('--template <kind>', 'what to write'), ['app', 'http', 'worker']).default('app'))
    .option('--javascript', 'write JavaScript in place of TypeScript')
    .option('--link', 'write nothing; only link nitrostate into a folder that "new" has made')
    .addHelpText('after', examples)
    .action(async (typed: string, { template, javascript, link }: Options) => {
      const folder = homePath(typed)
      if (link === true) {
        await linkPackage(folder)
        return note(context, `The code in ${folder} finds nitrostate.`)
      }
      const name = checkedName(typed === '' ? '' : basename(resolve(folder)), root)
      const language = javascript === true ? 'js' : 'ts'
      const paths = await writeProject(folder, template, { name, language })
      await linkPackage(folder)
      const steps = [shellLine(['run', folder]), templates[template].next(name)]
      await note(context, `Wrote ${paths.join(', ')} into ${folder}. Next:\n`)
      await note(context, steps.map((step) => `  ${context.invocation} ${step}\n`).join(''))
      await note(context, 'In the folder, "npm install" prepares it for your editor, and "npm test" runs its test.')
    })
}

function checkedName(name: string, root: Command): string {
  if (!/^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name)) {
    const message = `"${name}" is no name of a service: it has up to 63 small letters, digits and dashes, and begins with a letter`
    throw new NitroError('InvalidArgument', message)
  }
  if (!isReservedWord(name, root) && !reservedNames.includes(name)) return name
  throw new NitroError('InvalidArgument', `"${name}" is a reserved word: choose another name, such as ${name}-service`)
}
