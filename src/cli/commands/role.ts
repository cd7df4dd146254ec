/** `nitrostate role add|delete|get|list|grant-permission|revoke-permission`: manages roles and their permissions. */
import { Argument, Command } from 'commander'
import { NitroError, fromLatin1, latin1, prefixEnd, utf8 } from '../../../base/index.ts'
import { programPermissionKey } from '../../../execution/codec.ts'
import type { Access, Permission } from '../../api/index.ts'
import { shellLine } from '../../server/index.ts'
import { allowCalls, callTargetOf, forbidCalls, withoutDiscoveryPermissions } from '../../platform/service/codec.ts'
import { oneOf } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { printList } from '../listing.ts'
import type { Row } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { change } from './user.ts'

const examples = `
Examples:
  nitrostate role add app
  nitrostate role grant-permission app readwrite app/ --prefix    # all keys that begin with app/
  nitrostate role grant-permission app read config/mode           # one key
  nitrostate role grant-permission app read a c                   # from a up to c, without c
  nitrostate role grant-permission app write bank --program       # call methods of the program bank
  nitrostate role grant-permission app read shop/billing --service          # call this service
  nitrostate role grant-permission app read shop/billing/refund --service   # only this endpoint
  nitrostate role revoke-permission app app/ --prefix`

/** The flags that select the keys of a permission, in addition to the arguments. */
interface RangeFlags {
  readonly prefix?: true
  readonly fromKey?: true
  readonly all?: true
  readonly program?: true
  readonly service?: true
}

export function roleCommand(context: CliContext): Command {
  return new Command('role')
    .description('manage roles, the sets of permissions that users can have')
    .addHelpText('after', examples)
    .addCommand(nameCommand(context, 'add', 'add a role', 'added'))
    .addCommand(nameCommand(context, 'delete', 'delete a role and take it from all users', 'deleted'))
    .addCommand(getCommand(context))
    .addCommand(listCommand(context))
    .addCommand(grantCommand(context))
    .addCommand(revokeCommand(context))
}

function nameCommand(context: CliContext, word: string, description: string, past: 'added' | 'deleted'): Command {
  return addSharedOptions(declareCommand(word, 'changes'))
    .description(description)
    .argument('<role>', 'name of the role')
    .action((role: string, _options: unknown, command: Command) =>
      change(context, command, { [past]: role }, (auth, options) =>
        past === 'added' ? auth.roleAdd(role, options) : auth.roleDelete(role, options),
      ),
    )
}

function getCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('get', 'reads'))
    .description('list the permissions of a role')
    .argument('<role>', 'name of the role')
    .action((role: string, _options: unknown, command: Command) =>
      withClient(context, command, async ({ auth }, { output = 'table', timeoutMs }) => {
        const found = await auth.roleGet(role, { timeoutMs })
        const { permissions } = found
        const rows = output === 'table' ? withoutDiscoveryPermissions(found).map(tableRowOf) : permissions.map(rowOf)
        await printList(context, output, rows, { main: 'key', what: 'permissions' })
      }),
    )
}

/** A row for machine-readable output. A permission to call a service has the service's name in addition to its keys. */
function rowOf({ access, key, rangeEnd }: Permission): Row {
  return { access, key, rangeEnd, service: callTargetOf(key, rangeEnd) }
}

/** A row for the table. A permission to call a service is shown as the user would type it. */
function tableRowOf({ access, key, rangeEnd }: Permission): Row {
  const called = callTargetOf(key, rangeEnd)
  return called === undefined ? { access, key, rangeEnd } : { access, key: `${called} --service`, rangeEnd: undefined }
}

function listCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('list', 'reads'))
    .description('list all roles')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ auth }, { output = 'table', timeoutMs }) => {
        const names = await auth.roleList({ timeoutMs })
        await printList(
          context,
          output,
          names.map((name) => ({ name })),
          { main: 'name', what: 'roles' },
        )
      }),
    )
}

function grantCommand(context: CliContext): Command {
  const command = addSharedOptions(declareCommand('grant-permission', 'changes'))
    .description('allow a role to read or write keys')
    .argument('<role>', 'name of the role')
    .addArgument(oneOf(new Argument('<access>', 'what to allow'), ['read', 'write', 'readwrite'] satisfies Access[]))
  return withRange(command).action(
    async (
      role: string,
      access: Access,
      key: string = '',
      end: string | undefined,
      flags: RangeFlags,
      self: Command,
    ) => {
      if (flags.service === true && access !== 'read') {
        const message =
          `with --service there is only "read", the right to call, and no "${access}"; ` +
          `who is to answer calls needs an invite, see "${context.invocation} invite --help"`
        throw new NitroError('InvalidArgument', message)
      }
      await change(context, self, { granted: access, role }, async (auth, options) => {
        const range = rangeOf(key, end, flags)
        return range === 'calls'
          ? allowCalls(auth, role, key, options)
          : auth.roleGrantPermission(role, { access, ...range }, options)
      })
      if (end === undefined && Object.keys(flags).length === 0 && key.endsWith('*')) {
        const meant = ['role', 'grant-permission', role, access, key.replace(/\*+$/, ''), '--prefix']
        await note(
          context,
          `This is one key, whose name ends with *. For all keys that begin so: ${context.invocation} ${shellLine(meant)}`,
        )
      }
    },
  )
}

function revokeCommand(context: CliContext): Command {
  const command = addSharedOptions(declareCommand('revoke-permission', 'changes'))
    .description('take a permission from a role; give the same keys as in the grant')
    .argument('<role>', 'name of the role')
  return withRange(command).action(
    (role: string, key: string = '', end: string | undefined, flags: RangeFlags, self: Command) =>
      change(context, self, { revoked: key, role }, async (auth, options) => {
        const range = rangeOf(key, end, flags)
        return range === 'calls'
          ? forbidCalls(auth, role, key, options)
          : auth.roleRevokePermission(role, range.key, range.rangeEnd, options)
      }),
  )
}

function withRange(command: Command): Command {
  return command
    .argument('[key]', 'the key, or the first key of a range')
    .argument('[end]', 'end of the range, which does not include this key')
    .option('--prefix', 'all keys that begin with <key>')
    .option('--from-key', 'all keys from <key> on')
    .option('--all', 'every key of the store, in place of <key>')
    .option('--program', '<key> is the name of a program: "write" allows its methods, "read" its queries')
    .option(
      '--service',
      '<key> is NAMESPACE/SERVICE, NAMESPACE/SERVICE/ENDPOINT or NAMESPACE: "read" allows to call it',
    )
}

/** Returns the selected key range, or `calls` for a permission to call a service. Throws `InvalidArgument`. */
function rangeOf(
  given: string,
  end: string | undefined,
  { prefix, fromKey, all, program, service }: RangeFlags,
): 'calls' | { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array } {
  if ([end, prefix, fromKey, all, program, service].filter((one) => one !== undefined).length > 1) {
    const choices = '[end]; --prefix; --from-key; --all; --program; --service'
    throw new NitroError('InvalidArgument', `give only one of these: ${choices}`)
  }
  // An unset variable in a script must not select every key.
  if ((given === '') !== (all === true)) {
    throw new NitroError('InvalidArgument', 'give either a key that is not empty, or --all for every key')
  }
  if (service === true) return 'calls'
  if (program === true) return { key: fromLatin1(programPermissionKey(given)) }
  const zero = Uint8Array.of(0)
  if (all === true) return { key: zero, rangeEnd: zero }
  const key = utf8(given)
  if (fromKey === true) return { key, rangeEnd: zero }
  if (prefix !== true) return end === undefined ? { key } : { key, rangeEnd: utf8(end) }
  const after = prefixEnd(latin1(key))
  return { key, rangeEnd: after === undefined ? zero : fromLatin1(after) }
}
