/**
 * `nitrostate trust status|invites|devices|whoami|revoke|require|allow-plain|rotate|renew|operator-key`: manages invites, issued certificates, the
 * encryption requirement and the BFT operator key.
 */
import { Command } from 'commander'
import { NitroError, flagNumbers } from '../../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { makeOperatorKey } from '../../identity/index.ts'
import { homePath } from '../../server/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { identityOf } from '../identity.ts'
import { printList } from '../listing.ts'
import { printDone, printRecord, printRows, type OutputFormat } from '../output.ts'
import { sharedOptions, addSharedOptions, withClient, withNode } from '../shared-options.ts'
import { proposalCommand } from './trust-proposal.ts'
import { renewCommand, rotateCommand } from './trust-rotate.ts'
import { verifyCommand } from './trust-verify.ts'

/** How long a revocation may be delayed for the sake of a warning. */
const caveatMs = 2_000

const examples = `
Examples:
  nitrostate trust status              # who has the cluster secret, and who is still plain
  nitrostate trust status -o value     # the id of the authority, for NITROSTATE_TRUST
  nitrostate trust revoke ada          # end all logins and connections of ada, and her password
  nitrostate trust devices ada         # list ada's devices
  nitrostate trust whoami              # the user and the id of this device
  nitrostate trust revoke ada --device 7 # revoke one of them
  nitrostate trust revoke 12           # revoke invite 12
  nitrostate trust require             # end plain text, once every member runs with --tls both
  nitrostate trust rotate              # begin to replace the authority gradually
  nitrostate trust operator-key op.key # make the key that changes the members of a BFT cluster`

export function trustCommand(context: CliContext): Command {
  return new Command('trust')
    .description('see and change whom the cluster trusts, and whether plain text is accepted')
    .addHelpText('after', examples)
    .addCommand(statusCommand(context))
    .addCommand(invitesCommand(context))
    .addCommand(devicesCommand(context))
    .addCommand(whoamiCommand(context))
    .addCommand(revokeCommand(context))
    .addCommand(requireCommand(context, 'require', true, 'end plain text on all members, whatever their settings say'))
    .addCommand(
      requireCommand(context, 'allow-plain', false, 'let members accept plain text again, if their settings do'),
    )
    .addCommand(rotateCommand(context))
    .addCommand(renewCommand(context))
    .addCommand(operatorKeyCommand(context))
    .addCommand(proposalCommand(context))
    .addCommand(verifyCommand(context))
}

function statusCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('status', 'reads'))
    .description('print for each member whether it has the cluster secret, and how many connections are plain')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ admin, trust }, { output = 'table', timeoutMs }) => {
        const shared = sharedOptions(context, command)
        const { trust: authority, isRequired, members } = await trust.status({ timeoutMs })
        const addresses = new Map((await admin.members({ timeoutMs })).map(({ name, address }) => [name, address]))
        const rows = await Promise.all(
          members.map(async ({ name, hasSecret }) => {
            const ask = withNode(context, shared, addresses.get(name) ?? '', (one) => one.trust.status({ timeoutMs }))
            const plain = await ask.then((one) => one.plainConnections).catch(() => undefined)
            return { name, hasSecret, plainConnections: plain }
          }),
        )
        if (output === 'value') return printRecord(context, output, { authority }, 'authority')
        const isTable = output === 'table'
        const about = isTable ? {} : { authority, isRequired }
        await printRows(
          context,
          output,
          rows.map((row) => ({ ...row, ...about })),
          'name',
        )
        if (!isTable) return
        const encryption = isRequired ? 'plain text is refused' : 'members decide whether they accept plain text'
        await note(
          context,
          authority === '' ? 'The cluster has no authority yet.' : `Authority ${authority}; ${encryption}.`,
        )
      }),
    )
}

function invitesCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('invites', 'reads'))
    .description('list invites, ended ones of the last week included')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ trust }, { output = 'table', timeoutMs }) => {
        const invites = await trust.invites({ timeoutMs })
        const rows = invites
          .toSorted((a, b) => a.number - b.number)
          // A service's invite has unlimited uses, which are not counted.
          .map((one) => ({ ...one, ...(one.uses === 0 && { used: undefined, uses: 'any' }) }))
        await printList(context, output, rows, { main: 'number', what: 'invites' })
      }),
    )
}

function devicesCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('devices', 'reads'))
    .description('list the devices of a person')
    .argument('<user>', 'name of the user')
    .action((user: string, _options: unknown, command: Command) =>
      withClient(context, command, async ({ trust }, { output = 'table', timeoutMs }) => {
        const rows = (await trust.devices(user, { timeoutMs })).map(({ id, kind, invite, addedMs, isRevoked }) => ({
          id,
          kind,
          invite: invite === 0 ? undefined : invite,
          added: addedMs === 0 ? undefined : new Date(addedMs).toISOString(),
          state: isRevoked ? 'revoked' : 'valid',
        }))
        await printList(context, output, rows, { main: 'id', what: 'devices' })
      }),
    )
}

function whoamiCommand(context: CliContext): Command {
  interface Options {
    readonly identity?: string
    readonly output?: OutputFormat
  }
  return addSharedOptions(declareCommand('whoami', 'standalone'), ['output'])
    .description('print the user and the device of your identity, without asking the cluster')
    .option('--identity <file>', 'read this identity file (env: NITROSTATE_IDENTITY)')
    .action(async (_options: unknown, command: Command) => {
      const { identity: given, output = 'table' } = command.optsWithGlobals<Options>()
      const identity = await identityOf(context, given)
      if (identity === undefined)
        throw new NitroError('InvalidArgument', 'there is no identity; "nitrostate login" makes one')
      await printRecord(context, output, { user: identity.user, device: identity.device }, 'device')
    })
}

function revokeCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('revoke', 'changes'))
    .description('revoke what was issued to a user or service, or one invite')
    .argument('<who>', 'name of a user or service, or number of an invite')
    .option('--device <id>', 'only this device of the user, as "trust devices" lists it')
    .action((who: string, { device }: { readonly device?: string }, command: Command) =>
      withClient(context, command, async (client, { output, timeoutMs }) => {
        const { trust } = client
        // Callers who revoke themselves could not ask afterwards. The revocation reports any error itself.
        const caveat = await caveatOf(client, who, device).catch(() => undefined)
        if (device === undefined) await trust.revoke(/^\d+$/.test(who) ? Number(who) : who, { timeoutMs })
        else await trust.revokeDevice(who, device, { timeoutMs })
        await printRecord(context, output ?? 'table', { revoked: who, ...(device && { device }) }, 'revoked')
        if (caveat !== undefined) await note(context, `warning: ${caveat}`)
      }),
    )
}

/** Says how a user may still get in after a successful revocation. */
async function caveatOf(
  { admin, auth, trust }: Pick<Client, 'admin' | 'auth' | 'trust'>,
  user: string,
  device: string | undefined,
): Promise<string | undefined> {
  const options = { timeoutMs: caveatMs }
  if (device === undefined) {
    if (/^\d+$/.test(user)) return undefined
    if (!(await auth.status(options)).enabled)
      return 'authentication is disabled, so whoever reaches a port still has full access; "nitrostate auth enable" ends that'
    if ((await admin.status(options)).active.includes(`flag ${flagNumbers.safeDefaults}`)) return undefined
    const password = (await auth.userGet(user, options)).noPassword ? '' : 'the password, '
    return (
      `the upgrade is not finished, so the user can still log in with ${password}a new OIDC token or a certificate of --trusted-ca-file; ` +
      'run "nitrostate member finish-upgrade" and revoke again, or delete the user'
    )
  }
  if ((await trust.devices(user, options)).some(({ id }) => id === device.toLowerCase())) return undefined
  return 'the restored backup does not know this device, so its id could not be checked; without --device, all devices are revoked'
}

function requireCommand(context: CliContext, word: string, isRequired: boolean, description: string): Command {
  return addSharedOptions(declareCommand(word, 'changes'))
    .description(description)
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ trust }, { output = 'table', timeoutMs }) => {
        await trust.require(isRequired, { timeoutMs })
        const sentence = isRequired ? 'Plain text is refused.' : 'Plain text is allowed where --tls says so.'
        await printDone(context, output, { isRequired }, sentence)
      }),
    )
}

function operatorKeyCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('operator-key', 'standalone'), ['output'])
    .description('make the key of whoever may change the members of a BFT cluster, and print its public half')
    .argument('<file>', 'new file for the key; keep it where no member runs')
    .action(async (file: string, _options: unknown, command: Command) => {
      const { publicKey } = await makeOperatorKey(homePath(file))
      const { output = 'value' } = command.optsWithGlobals<{ readonly output?: OutputFormat }>()
      await printRecord(context, output, { operator: publicKey }, 'operator')
      await note(
        context,
        'Create the cluster with it: give each member --operator and this text. In a cluster that exists, it goes into "trust proposal create --add-operator".',
      )
    })
}
