/** `nitrostate trust rotate|renew`: replaces the certificate authority and the cluster secret without shutting anybody out. */
import { type Command, Option } from 'commander'
import { NitroError, isNitroError } from '../../../base/index.ts'
import { encodeKeyArgs } from '../../../execution/codec.ts'
import type { Client } from '../../client/index.ts'
import { RotationCalls, rotationPollMs } from '../../client/rotation.ts'
import type { RotationStatus } from '../../client/rotation.ts'
import { pause } from '../../waiting/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { announce } from '../namespace.ts'
import { printDone, printRows } from '../output.ts'
import { addSharedOptions, withClient, withNode, type SharedOptions } from '../shared-options.ts'

const examples = `
Examples:
  nitrostate trust rotate            # begin: the old and a new authority are trusted
  nitrostate trust rotate --status   # who has not renewed yet
  nitrostate trust rotate --finish   # seal secrets anew, and stop trusting the old authority`

/** How long both authorities stay trusted after the switch. Clients must notice it, and then the meshes that read their files. */
const switchMs = 3 * rotationPollMs
const namesMax = 10

interface RotateFlags {
  readonly status?: true
  readonly finish?: true
  readonly force?: true
}

/** A user or service that the end of the rotation would shut out. */
type Outstanding = { readonly user: string; readonly reason: string }

export function rotateCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('rotate', 'may change'))
    .description('replace the authority and the cluster secret gradually')
    .addOption(new Option('--status', 'list who has not renewed yet').conflicts(['finish', 'force']))
    .option('--finish', 'end the rotation, unless somebody has not renewed yet')
    .option('--force', 'with --finish: shut out whoever has not renewed')
    .addHelpText('after', examples)
    .action(async ({ status, finish, force }: RotateFlags, command: Command) => {
      if (force === true && finish !== true) throw new NitroError('InvalidArgument', '--force goes with --finish')
      if (status !== true) await announce(context, command)
      return withClient(context, command, (client, shared) => {
        if (status === true) return printStatus(context, client, shared)
        return finish === true
          ? finishRotation(context, client, shared, force === true)
          : begin(context, client, shared)
      })
    })
}

export function renewCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('renew', 'changes'))
    .description('bring your identity up to date with a rotation of the authority')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async (client, { login, output = 'table', timeoutMs }) => {
        const identity = login?.identity
        if (identity === undefined)
          throw new NitroError('InvalidArgument', 'there is no identity; "nitrostate login" makes one')
        await new RotationCalls(client, { timeoutMs }).follow(identity)
        await printDone(context, output, { user: identity.user }, `The identity of ${identity.user} is up to date.`)
      }),
    )
}

async function begin(context: CliContext, client: Client, { login, output, timeoutMs }: SharedOptions): Promise<void> {
  const calls = new RotationCalls(client, { timeoutMs })
  const { authority, previous } = await calls.begin().catch(async (error: unknown) => {
    if (!isNitroError(error, 'SignatureRequired')) throw error
    // A member makes the new authority, but only an administrator's signed command lets it.
    await client.engine.command('nitro trust', 'allowAuthority', encodeKeyArgs({}), { timeoutMs })
    return calls.begin()
  })
  // If this fails, the status lists the caller like anybody else.
  if (login?.identity !== undefined) await calls.follow(login.identity).catch(() => undefined)
  const sentence = `Authority ${authority} is trusted beside ${previous}. "${context.invocation} trust rotate --status" lists who has not renewed yet.`
  await printDone(context, output ?? 'table', { authority, previous }, sentence)
}

async function printStatus(context: CliContext, client: Client, shared: SharedOptions): Promise<void> {
  const { login, output = 'table', timeoutMs } = shared
  const calls = new RotationCalls(client, { timeoutMs })
  if (login?.identity !== undefined) await calls.follow(login.identity).catch(() => undefined)
  const status = await calls.status()
  const rows = await outstandingIn(context, client, shared, status)
  if (rows.length > 0 || output !== 'table') await printRows(context, output, rows, 'user')
  const { phase, authority, previous } = status
  if (phase === 'none') return note(context, 'No rotation is under way.')
  const state =
    phase === 'switched' ? 'Members use the new one' : rows.length > 0 ? 'Once all have renewed' : 'All have renewed'
  const finish = `"${context.invocation} trust rotate --finish" ends the rotation`
  await note(context, `Authority ${authority} replaces ${previous}. ${state}: ${finish}.`)
}

/** The log knows who has renewed. Only each member knows who also uses a copy of an old certificate there. */
async function outstandingIn(
  context: CliContext,
  client: Client,
  shared: SharedOptions,
  status: RotationStatus,
): Promise<readonly Outstanding[]> {
  if (status.phase === 'none') return []
  const { login, timeoutMs } = shared
  const reasons = new Map<string, string>()
  for (const { user, endMs } of status.outstanding)
    reasons.set(user, `has not renewed; its certificate ends ${new Date(endMs).toISOString().slice(0, 10)}`)
  for (const user of status.connected) reasons.set(user, 'is connected with an old certificate')
  const ask = async ({ name, address }: { readonly name: string; readonly address: string }): Promise<void> => {
    const seen = withNode(context, shared, address, async (one) => {
      const calls = new RotationCalls(one, { timeoutMs })
      if (login?.identity !== undefined) await calls.follow(login.identity)
      return calls.status()
    })
    const { connected = [] } = (await seen.catch(() => note(context, `Could not ask ${name} who is connected.`))) ?? {}
    for (const user of connected) reasons.set(user, `is connected to ${name} with an old certificate`)
  }
  await Promise.all((await client.admin.members({ timeoutMs })).map(ask))
  return [...reasons.keys()].sort().map((user) => ({ user, reason: reasons.get(user) ?? '' }))
}

/** Every step may be repeated, so an interrupted command is simply run again. */
async function finishRotation(
  context: CliContext,
  client: Client,
  shared: SharedOptions,
  force: boolean,
): Promise<void> {
  const { login, output = 'table', timeoutMs } = shared
  const calls = new RotationCalls(client, { timeoutMs })
  if (login?.identity !== undefined) await calls.follow(login.identity)
  const status = await calls.status()
  const { authority, epoch, phase, previous } = status
  if (phase === 'none')
    throw new NitroError('NotFound', `no rotation is under way; "${context.invocation} trust rotate" begins one`)
  if (phase === 'renewing' && !force) mustAllHaveRenewed(await outstandingIn(context, client, shared, status))
  const { sealSecretsAnew } = await import('../../platform/service/tools.ts')
  const ports = { store: client.store, auth: client.auth, random: context.random }
  // This changes nothing yet, but fails before the switch if there are secrets whose keys this connection can't get.
  await sealSecretsAnew(ports, { timeoutMs })
  await calls.switch(epoch, force)
  await sealSecretsAnew(ports, { timeoutMs })
  await note(context, `Members use the new authority. Waiting ${switchMs / 1000} s for clients to follow.`)
  await pause(context.scheduler, switchMs)
  // A secret that was being set during the switch may still have the old key.
  for (const secret of await sealSecretsAnew(ports, { timeoutMs }))
    await note(context, `The secret ${secret} could not be read before the rotation either: set it again.`)
  await calls.retire(epoch)
  await printDone(context, output, { authority, previous }, `Only authority ${authority} is trusted now.`)
}

function mustAllHaveRenewed(outstanding: readonly Outstanding[]): void {
  if (outstanding.length === 0) return
  const users = outstanding.map(({ user }) => user)
  const more = users.length > namesMax ? ` and ${users.length - namesMax} more` : ''
  const message = `not renewed yet: ${users.slice(0, namesMax).join(', ')}${more}. Wait for them, or shut them out with --force`
  throw new NitroError('Conflict', message, { retryable: false, executed: 'no', details: { reason: 'outstanding' } })
}
