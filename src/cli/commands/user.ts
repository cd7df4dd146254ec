/**
 * `nitrostate user add|delete|passwd|get|list|grant-role|revoke-role`: manages users, their passwords and their roles.
 */
import { Command } from 'commander'
import { NitroError } from '../../../base/index.ts'
import type { Auth, RequestOptions } from '../../api/index.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { printList } from '../listing.ts'
import { printRecord, type Row } from '../output.ts'
import { readPassword } from '../password.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const examples = `
On a terminal, you are asked for the password. In scripts, it is the first line of standard input.

Examples:
  nitrostate user add ada                    # asks for a password
  nitrostate user add ada < password.txt     # the same in a script
  nitrostate user add robot --no-password    # a user who can't log in with a password
  nitrostate user grant-role ada app         # allow ada everything that the role app allows
  nitrostate user get ada                    # print the roles of ada
  nitrostate user passwd root --data-dir data/n1    # a new password for root, who has lost it`

export function userCommand(context: CliContext): Command {
  return new Command('user')
    .description('manage users, their passwords and their roles')
    .addHelpText('after', examples)
    .addCommand(addCommand(context))
    .addCommand(
      nameCommand(
        context,
        'delete',
        'delete a user',
        (auth, name, options) => auth.userDelete(name, options),
        'deleted',
      ),
    )
    .addCommand(passwordCommand(context))
    .addCommand(getCommand(context))
    .addCommand(listCommand(context))
    .addCommand(roleCommand(context, 'grant-role', 'give a user a role', 'granted'))
    .addCommand(roleCommand(context, 'revoke-role', 'take a role from a user', 'revoked'))
}

function addCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('add', 'changes'))
    .description('add a user; asks for the password, or reads it from standard input')
    .argument('<name>', 'name of the user')
    .option('--no-password', "add a user who can't log in with a password")
    .action(async (name: string, { password: hasPassword }: { readonly password: boolean }, command: Command) => {
      const password = hasPassword ? await readPassword(context) : undefined
      await change(context, command, { added: name }, (auth, options) =>
        auth.userAdd(name, { ...options, password, noPassword: !hasPassword }),
      )
    })
}

function passwordCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('passwd', 'changes'))
    .description('change the password of a user, who must log in again everywhere')
    .argument('<name>', 'name of the user')
    .action(async (name: string, _options: unknown, command: Command) => {
      const password = await readPassword(context)
      await change(context, command, { changed: name }, async (auth, options) => {
        await auth.userChangePassword(name, password, options)
        if ((await auth.userGet(name, options)).noPassword) throw noPasswordError(name)
      })
    })
}

/**
 * As in etcd, setting a password has no effect on a user who was created without one. Only the cluster's owner is
 * exempt.
 */
function noPasswordError(name: string): NitroError {
  const message = `${name} was made without a password and still has none: only the owner can set a first one, with --data-dir`
  return new NitroError('NoPasswordUser', message)
}

function getCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('get', 'reads'))
    .description('print the roles of a user')
    .argument('<name>', 'name of the user')
    .action((name: string, _options: unknown, command: Command) =>
      withClient(context, command, async ({ auth }, { output, timeoutMs }) => {
        const { roles, noPassword } = await auth.userGet(name, { timeoutMs })
        await printRecord(context, output ?? 'table', { name, roles, password: !noPassword }, 'roles')
      }),
    )
}

function listCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('list', 'reads'))
    .description('list all users')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ auth }, { output = 'table', timeoutMs }) => {
        const names = await auth.userList({ timeoutMs })
        await printList(
          context,
          output,
          names.map((name) => ({ name })),
          { main: 'name', what: 'users' },
        )
      }),
    )
}

function roleCommand(context: CliContext, word: string, description: string, past: 'granted' | 'revoked'): Command {
  return addSharedOptions(declareCommand(word, 'changes'))
    .description(description)
    .argument('<name>', 'name of the user')
    .argument('<role>', 'name of the role')
    .action((name: string, role: string, _options: unknown, command: Command) =>
      change(context, command, { [past]: role, user: name }, (auth, options) =>
        past === 'granted' ? auth.userGrantRole(name, role, options) : auth.userRevokeRole(name, role, options),
      ),
    )
}

/** A command for a change that takes only a name. */
function nameCommand(
  context: CliContext,
  word: string,
  description: string,
  run: (auth: Auth, name: string, options: RequestOptions) => Promise<void>,
  past: string,
): Command {
  return addSharedOptions(declareCommand(word, 'changes'))
    .description(description)
    .argument('<name>', 'name of the user')
    .action((name: string, _options: unknown, command: Command) =>
      change(context, command, { [past]: name }, (auth, options) => run(auth, name, options)),
    )
}

/** Runs one change and prints it. */
export async function change(
  context: CliContext,
  command: Command,
  row: Row,
  run: (auth: Auth, options: RequestOptions) => Promise<void>,
): Promise<void> {
  await withClient(context, command, async ({ auth }, { output, timeoutMs }) => {
    await run(auth, { timeoutMs })
    await printRecord(context, output ?? 'table', row, Object.keys(row)[0] ?? '')
  })
}
