/**
 * `nitrostate auth keys|remove-key|add-key|require-signatures|reset-keys|allow-unsigned`: shows and changes the keys with
 * which the users of a BFT cluster sign, and whether they must.
 */
import type { Command } from 'commander'
import {
  ByteWriter,
  NitroError,
  emptyBytes,
  encodeInvite,
  equalBytes,
  fromHex,
  inviteSecretBytes,
  isNitroError,
  newSigningSecret,
} from '../../../base/index.ts'
import {
  decodeReview,
  decodeSignatureRule,
  encodeCommand,
  encodeKeyArgs,
  encodeSignatureRule,
  fingerprintOf,
} from '../../../execution/codec.ts'
import type { Review } from '../../../execution/codec.ts'
import type { RequestOptions } from '../../api/index.ts'
import type { Client } from '../../client/index.ts'
import { signingKeyOf } from '../../identity/index.ts'
import { shellLine } from '../../server/index.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { askYes } from '../namespace.ts'
import { printDone, printRecord, writeText } from '../output.ts'
import { addOrderOptions, giveOrders } from '../proposals/orders.ts'
import { historyOf } from '../proposals/submit.ts'
import { printReview } from '../review.ts'
import { addSharedOptions, sharedOptions, withClient } from '../shared-options.ts'

interface RequireFlags {
  readonly except?: string
  readonly reviewed?: string
  readonly operatorKey?: string
  readonly proposal?: string
  readonly yes?: true
}

export function keyCommands(context: CliContext): readonly Command[] {
  return [keysCommand, removeKeyCommand, addKeyCommand, requireCommand, resetCommand, allowCommand].map((make) =>
    make(context),
  )
}

function keysCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('keys', 'reads'))
    .description('on BFT: print all users with their signing keys, the roles, and the invites that can give a key')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async (client, { output = 'table', timeoutMs }) => {
        await printReview(context, output, await reviewOf(client, { timeoutMs }))
        const { isRequired, except } = decodeSignatureRule(
          await client.engine.query('nitro signed', 'rule', emptyBytes, { timeoutMs }),
        )
        if (output === 'table')
          await note(context, isRequired ? requiredSentence(except) : 'Signatures are not required.')
      }),
    )
}

function removeKeyCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('remove-key', 'changes'))
    .description('on BFT: take one signing key from a user; "trust revoke" takes all, and the certificates too')
    .argument('<user>', 'name of the user')
    .argument('<fingerprint>', 'the key, as "auth keys" shows it')
    .action((user: string, fingerprint: string, _options: unknown, command: Command) =>
      withClient(context, command, async (client, { output = 'table', timeoutMs }) => {
        const { keys = [] } = (await reviewOf(client, { timeoutMs })).users.find(({ name }) => name === user) ?? {}
        const { key } = keys.find((one) => fingerprintOf(one.key) === fingerprint) ?? {}
        if (key === undefined)
          throw withHint(new NitroError('NotFound', `${user} has no key ${fingerprint}`), 'see "nitrostate auth keys"')
        await client.engine.command('nitro trust', 'removeKey', encodeKeyArgs({ user, key }), { timeoutMs })
        await printDone(context, output, { removed: fingerprint, user }, `Removed the key ${fingerprint} of ${user}.`)
      }),
    )
}

function addKeyCommand(context: CliContext): Command {
  return addOrderOptions(addSharedOptions(declareCommand('add-key', 'changes')))
    .description('on BFT, as the operators: give a user a new signing key, and print the line that logs in with it')
    .argument('<user>', 'name of the user, such as root when no administrator is left')
    .action((user: string, _options: unknown, command: Command) =>
      withClient(context, command, (client) =>
        orderKey(context, client, command, user, (key) => order('nitro trust', 'addKey', encodeKeyArgs({ user, key }))),
      ),
    )
}

function resetCommand(context: CliContext): Command {
  return addOrderOptions(addSharedOptions(declareCommand('reset-keys', 'changes')))
    .description(
      'on BFT, as the operators: revoke all signing keys and invites, require signatures, and print the line that logs in as root',
    )
    .option('--yes', 'on a terminal: do not ask')
    .action(({ operatorKey, proposal, yes }: RequireFlags, command: Command) =>
      withClient(context, command, async (client) => {
        if (operatorKey !== undefined && (proposal ?? yes) === undefined && context.stdin.isTerminal)
          await askYes(context, 'Revoke all keys, so that every user and service needs a new invite?')
        await orderKey(context, client, command, 'root', (key) => order('auth', 'resetKeys', key))
      }),
    )
}

/** Makes a key for a user, orders the command that registers it, and prints the line that logs in with it. */
async function orderKey(
  context: CliContext,
  client: Client,
  command: Command,
  user: string,
  orderFor: (key: Uint8Array) => Uint8Array,
): Promise<void> {
  const { output = 'table', timeoutMs } = sharedOptions(context, command)
  const history = await historyOf(client.admin, { timeoutMs })
  const { trust } = await client.trust.status({ timeoutMs })
  if (trust === '') throw permissionsAreOff()
  const endpoints = (await client.admin.members({ timeoutMs })).map(({ address }) => address)
  const secret = newSigningSecret(context.random)
  const { publicKey } = signingKeyOf(secret)
  const outcome = await giveOrders(context, client, command, [orderFor(publicKey)])
  const key = { user, clusterId: history.clusterId, epoch: history.newest, secret, isStanding: true }
  const invite = encodeInvite({ endpoints, trust, number: 0, secret: new Uint8Array(inviteSecretBytes), key })
  const fingerprint = fingerprintOf(publicKey)
  if (output !== 'table') return printRecord(context, output, { invite, fingerprint }, 'invite')
  await writeText(context, `${context.invocation} ${shellLine(['login', invite])}\n`)
  const when = outcome === 'applied' ? 'now' : 'once the proposal is submitted'
  await note(
    context,
    `This line works ${when}. It holds the key ${fingerprint} itself, so keep it as secret as an identity.`,
  )
}

function requireCommand(context: CliContext): Command {
  return addOrderOptions(addSharedOptions(declareCommand('require-signatures', 'changes')))
    .description(
      'on BFT, as the operators: show who can sign, and from then on refuse commands that no user has signed',
    )
    .option('--except <role>', 'unsigned commands keep the permissions of this role, and so does every member')
    .option(
      '--reviewed <digest>',
      'refuse unless users, roles and keys are as "auth keys" showed them with this digest',
    )
    .option('--yes', 'on a terminal: do not ask')
    .action((flags: RequireFlags, command: Command) =>
      withClient(context, command, async (client, { output = 'table', timeoutMs }) => {
        const { except, operatorKey, proposal, reviewed, yes } = flags
        const review = await reviewOf(client, { timeoutMs })
        // Other formats print one value, which is the proposal if there is one.
        if (output === 'table' || proposal === undefined) await printReview(context, output, review)
        checkCanRequire(review, flags)
        await note(
          context,
          'Any member could have added any of these. Remove what you do not recognize before you go on. ' +
            'Open invites that are not listed, because they were made without --verify, will stop working.',
        )
        if (operatorKey !== undefined && (proposal ?? reviewed ?? yes) === undefined && context.stdin.isTerminal)
          await askYes(context, 'Trust these users, roles and keys from now on?')
        const rule = encodeSignatureRule({ isRequired: true, except, reviewed: review.digest })
        const outcome = await giveOrders(context, client, command, [order('auth', 'requireSignatures', rule)]).catch(
          (error: unknown) => Promise.reject(isNitroError(error, 'Conflict') ? changedSinceReview() : error),
        )
        if (outcome === 'applied') await note(context, requiredSentence(except))
      }),
    )
}

/** The machine checks the administrator too, but several operators should not sign a proposal in vain. */
function checkCanRequire({ digest, isEnabled, roles, users }: Review, { except, reviewed }: RequireFlags): void {
  if (!isEnabled) throw permissionsAreOff()
  if (reviewed !== undefined && !equalBytes(fromHex(reviewed) ?? emptyBytes, digest)) throw changedSinceReview()
  if (except === 'root')
    throw new NitroError('InvalidArgument', 'with --except root, every member could still do everything')
  if (except !== undefined && !roles.some(({ name }) => name === except))
    throw new NitroError('RoleNotFound', `there is no role ${JSON.stringify(except)}`, { details: { name: except } })
  if (users.some((user) => user.roles.includes('root') && user.keys.length > 0)) return
  throw withHint(
    new NitroError(
      'InvalidAuthManagement',
      'no user with the role root has a key, so nobody could manage users afterwards',
    ),
    'run "nitrostate invite --user NAME --role root" and log in with it, or "nitrostate login --add-key" as such a user',
  )
}

function allowCommand(context: CliContext): Command {
  return addOrderOptions(addSharedOptions(declareCommand('allow-unsigned', 'changes')))
    .description('on BFT, as the operators: undo require-signatures, so that any member can act as any user again')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async (client, { output = 'table' }) => {
        const undo = order('auth', 'requireSignatures', encodeSignatureRule({ isRequired: false }))
        if ((await giveOrders(context, client, command, [undo])) === 'applied')
          await printDone(context, output, { isRequired: false }, 'Signatures are not required any more.')
      }),
    )
}

/** Throws `ProtocolMismatch` on Raft. */
async function reviewOf({ admin, engine }: Client, options: RequestOptions): Promise<Review> {
  try {
    return decodeReview(await engine.query('nitro trust', 'review', emptyBytes, options))
  } catch (error) {
    if (isNitroError(error, 'UnknownProgram') || isNitroError(error, 'UnknownMethod')) await historyOf(admin, options)
    throw error
  }
}

function order(program: string, method: string, args: Uint8Array): Uint8Array {
  const writer = new ByteWriter(256)
  encodeCommand(writer, { program, method, args })
  return writer.take()
}

function requiredSentence(except: string | undefined): string {
  return `Signatures are required${except === undefined ? '' : `, except for the permissions of the role ${escapeText(except)}`}.`
}

function changedSinceReview(): Error {
  return withHint(
    new NitroError(
      'Conflict',
      'users, roles, keys or deployed programs have changed since the review, or the member has shown false ones',
      { retryable: false },
    ),
    'review them again; if this goes on, ask another member with --endpoints, or use "nitrostate auth reset-keys"',
  )
}

function permissionsAreOff(): Error {
  return withHint(new NitroError('AuthNotEnabled', 'permissions are not enabled'), 'first run "nitrostate auth enable"')
}
