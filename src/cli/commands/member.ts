/** `nitrostate member list|add|promote|update|remove|replace|choose-state|clear-alarm|finish-upgrade|recover`: shows and changes the cluster's membership. */
import { Argument, Command } from 'commander'
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import { runsBft } from '../../api/codec.ts'
import type { MemberInfo, RequestOptions, Trust } from '../../api/index.ts'
import type { Client } from '../../client/index.ts'
import { shellLine } from '../../server/index.ts'
import { endpoint } from '../arguments.ts'
import { evidenceNotes, quorumNote } from '../bft-notes.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { printDone, printRecord, printRows } from '../output.ts'
import { sharedOptions, addSharedOptions, withClient, withNode } from '../shared-options.ts'
import {
  changeMembers,
  fingerprintOption,
  operatorKeyOption,
  signedChoice,
  type NewMember,
} from '../signed-membership.ts'
import { fuelCommand } from './member-fuel.ts'
import { recoverCommand } from './member-recover.ts'
import { survey } from './status-survey.ts'

const examples = `
A new member is first a learner: it receives all data, but does not vote. When it has caught up, it
becomes a voter by itself, unless it was added or started as a learner.

Examples:
  # add n4: start it with --join
  nitrostate server --name n4 --data-dir data/n4 --listen 127.0.0.1:7404 --join 127.0.0.1:7401

  nitrostate member list                       # show address and role of each member
  nitrostate member update n4 10.0.0.4:7401    # n4 moves to this address with its data
  nitrostate member remove n4                  # take n4 out of the cluster
  nitrostate member replace n2                 # n2 has lost its data: let an empty node replace it
  nitrostate member choose-state n1            # the states differ: keep that of n1
  nitrostate member clear-alarm                # two clusters had met, and one is left
  nitrostate member finish-upgrade             # after an update: switch the new flags on now
  nitrostate member recover old/n1             # a majority is lost for good: see what is left

With BFT, start the new node first, and give the operator's key:
  nitrostate member add n5 127.0.0.1:7405 --operator-key operator.key
Several operators use "nitrostate trust proposal" instead.`

const forceHelp = 'with BFT: go on even if the key of draws may be lost'

export function memberCommand(context: CliContext): Command {
  return new Command('member')
    .description('list and change the members of the cluster')
    .addHelpText('after', examples)
    .addCommand(listCommand(context))
    .addCommand(addCommand(context))
    .addCommand(promoteCommand(context))
    .addCommand(updateCommand(context))
    .addCommand(removeCommand(context))
    .addCommand(replaceCommand(context))
    .addCommand(chooseStateCommand(context))
    .addCommand(clearAlarmCommand(context))
    .addCommand(finishUpgradeCommand(context))
    .addCommand(recoverCommand(context))
    .addCommand(fuelCommand(context))
}

function listCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('list', 'reads'))
    .description('list all members with their addresses and roles')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ admin }, { output = 'table', timeoutMs }) => {
        const members = await membersOf(context, command, await admin.members({ timeoutMs }))
        const isBftTable = output === 'table' && runsBft(await admin.status({ timeoutMs }))
        if (isBftTable) return printBftMembers(context, command, members)
        const hasZones = members.some(({ zone }) => zone !== undefined)
        const rows = members.map(({ name, id, address, role, leader, connected, match, incarnation, zone }) => {
          const facts = { name, id, address, role, leader, connected, match, ...(hasZones ? { zone } : {}) }
          return output === 'table' ? facts : { ...facts, incarnation }
        })
        await printRows(context, output, rows, 'name')
      }),
    )
}

/** No member of a BFT cluster knows the progress of the others, so each is asked. */
async function printBftMembers(context: CliContext, command: Command, listed: readonly MemberInfo[]): Promise<void> {
  const { probes, members, bft } = await survey(context, command, 'present')
  const rows = (members.length > 0 ? members : listed).map(({ name, id, address, role, connected }) => {
    const status = probes.find(({ endpoint }) => endpoint === address)?.answer
    const evidence = bft?.evidence.some(({ member }) => member === name)
    return { name, id, address, role, quorum: status && status.leader !== '', connected, view: status?.term, evidence }
  })
  await printRows(context, 'table', rows, 'name')
  if (bft === undefined) return
  const answers = probes.map(({ answer }) => answer)
  for (const line of [quorumNote(bft), ...evidenceNotes(bft, answers)]) await note(context, escapeText(line))
}

/** Only the leader knows the progress of each member. If another node answered, asks the leader, too, and uses its answer if it comes. */
async function membersOf(
  context: CliContext,
  command: Command,
  members: readonly MemberInfo[],
): Promise<readonly MemberInfo[]> {
  const leader = members.find((member) => member.leader)
  if (leader === undefined || leader.match !== undefined) return members
  const shared = sharedOptions(context, command)
  const ask = ({ admin }: Client): Promise<readonly MemberInfo[]> => admin.members({ timeoutMs: shared.timeoutMs })
  return withNode(context, shared, leader.address, ask).catch(() => members)
}

function addCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('add', 'changes'))
    .description('reserve a place for a new node; prints the command that starts it')
    .argument('<name>', 'name of the new node')
    .addArgument(new Argument('<address>', 'host:port at which others reach it').argParser(endpoint))
    .argument('[more...]', 'with BFT: names and addresses of further nodes for the same change')
    .option('--force', forceHelp)
    .addOption(operatorKeyOption())
    .addOption(fingerprintOption())
    .action((name: string, address: string, more: readonly string[], flags: ChangeFlags, command: Command) =>
      change(context, command, { added: name, address }, async (client, options, endpoints) => {
        const { admin, trust } = client
        const { force, operatorKey, fingerprint: fingerprints } = flags
        if (operatorKey !== undefined) {
          const joining = [{ name, address }, ...pairsOf(more)]
          await changeMembers(context, client, sharedOptions(context, command), operatorKey, {
            joining,
            fingerprints,
            force,
          })
          return undefined
        }
        if (more.length > 0) throw new NitroError('InvalidArgument', 'several nodes at once need --operator-key')
        await admin.addMember(name, address, options)
        const invite = await inviteFor(trust, options)
        return joinNote(context, { name, address, directory: `data/${name}`, invite }, endpoints)
      }),
    )
}

interface RemoveFlags extends ChangeFlags {
  readonly stolen?: true
}

interface ChangeFlags extends OperatorKeyFlag {
  readonly force?: true
}

interface OperatorKeyFlag {
  readonly operatorKey?: string
  readonly fingerprint?: readonly string[]
}

/** Parses `name address name address`. Throws `InvalidArgument`. */
function pairsOf(words: readonly string[]): readonly NewMember[] {
  if (words.length % 2 !== 0) throw new NitroError('InvalidArgument', `${words.at(-1)} has no address`)
  return words.flatMap((name, at) => (at % 2 === 0 ? [{ name, address: addressOf(words[at + 1] as string) }] : []))
}

/** Commander prints the errors of its parsers only while it parses, so an action must throw one of its own. */
function addressOf(word: string): string {
  try {
    return endpoint(word)
  } catch (error) {
    throw new NitroError('InvalidArgument', `"${word}" is not an address. ${messageOf(error)}`)
  }
}

function promoteCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('promote', 'changes'))
    .description('make a learner a voter; it must have caught up')
    .argument('<name>', 'name of the learner')
    .action((name: string, _options: unknown, command: Command) =>
      change(context, command, { promoted: name }, async ({ admin }, options) => {
        await admin.promoteMember(name, options)
        return undefined
      }),
    )
}

function updateCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('update', 'changes'))
    .description('change the address of a member; it keeps its data')
    .argument('<name>', 'name of the member')
    .addArgument(new Argument('<address>', 'host:port at which others reach it').argParser(endpoint))
    .argument('[more...]', 'with BFT: names and addresses of further members for the same change')
    .addOption(operatorKeyOption())
    .action((name: string, address: string, more: readonly string[], flags: OperatorKeyFlag, command: Command) =>
      change(context, command, { updated: name, address }, async (client, options) => {
        const { operatorKey } = flags
        if (operatorKey !== undefined) {
          // The members stay the same, so the key of draws is not at risk.
          const request = { moving: [{ name, address }, ...pairsOf(more)], force: true }
          await changeMembers(context, client, sharedOptions(context, command), operatorKey, request)
          return 'If a member still runs at its old address, stop it, and start it on its own data directory at the new one.'
        }
        if (more.length > 0) throw new NitroError('InvalidArgument', 'several members at once need --operator-key')
        await client.admin.updateMember(name, address, options)
        return `Now stop ${name}, and start it on its own data directory with --listen ${address}.`
      }),
    )
}

function removeCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('remove', 'changes'))
    .description('take a member out of the cluster')
    .argument('<name>', 'name of the member')
    .option(
      '--stolen',
      'somebody else may have its data directory: make a new authority, so that all identities are void',
    )
    .option('--force', forceHelp)
    .addOption(operatorKeyOption())
    .action((name: string, { force, operatorKey, stolen }: RemoveFlags, command: Command) =>
      change(context, command, { removed: name }, async (client, options) => {
        const { admin, trust } = client
        let isBft = operatorKey !== undefined
        try {
          if (operatorKey === undefined) await admin.removeMember(name, options)
          else
            await changeMembers(context, client, sharedOptions(context, command), operatorKey, {
              leaving: [name],
              force,
            })
        } catch (error) {
          // `--stolen` accepts a member that is already removed: its directory may have been stolen afterwards, or an
          // earlier attempt may have stopped halfway.
          if (stolen !== true || !(await isGone(client, name, error, options))) throw error
          isBft ||= isNitroError(error, 'PermissionDenied')
          await note(
            context,
            `no member is called ${name}. If ${name} is mistyped, run this again with the right name.`,
          )
        }
        if (stolen !== true) return undefined
        if (isBft && !(await hasAuthority(trust, options))) return undefined
        await trust.replaceAuthority(options)
        return (
          `The cluster has a new authority. Everybody but the members must be invited anew: ${context.invocation} invite --user NAME --data-dir DIR\n` +
          `Restart runners and gateways with new invites, and then each service: ${context.invocation} service update NAME --restart`
        )
      }),
    )
}

/** Whether a removal failed only because the member is gone. Several operators remove it with a proposal beforehand. */
async function isGone({ admin }: Client, name: string, error: unknown, options: RequestOptions): Promise<boolean> {
  if (!isNitroError(error)) return false
  if (error.details['reason'] !== 'operators') return error.code === 'MemberUnknown'
  return !(await admin.members(options)).some((member) => member.name === name)
}

/** An authority that a Byzantine member has made may have no id, or no holder, so a cluster that requires TLS always counts. */
async function hasAuthority(trust: Trust, options: RequestOptions): Promise<boolean> {
  const { isRequired, members, trust: id } = await trust.status(options)
  return id !== '' || isRequired || members.some(({ hasSecret }) => hasSecret)
}

function replaceCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('replace', 'changes'))
    .description('replace a member that has lost its data by an empty node of the same name')
    .argument('<name>', 'name of the member')
    .addArgument(
      new Argument('[address]', 'host:port of the new node (default: the address of the old one)').argParser(endpoint),
    )
    .option('--force', `on a terminal: replace it even if it is connected, which shuts it down; ${forceHelp}`)
    .addOption(operatorKeyOption())
    .addOption(fingerprintOption())
    .action((name: string, address: string | undefined, flags: ChangeFlags, command: Command) =>
      change(context, command, { replaced: name, address }, async (client, options, endpoints) => {
        const { admin, trust } = client
        const { force, operatorKey, fingerprint: fingerprints } = flags
        if (operatorKey !== undefined) {
          if (address === undefined) throw new NitroError('InvalidArgument', 'give the address of the new node, too')
          const request = { joining: [{ name, address }], leaving: [name], fingerprints, force }
          await changeMembers(context, client, sharedOptions(context, command), operatorKey, request)
          return undefined
        }
        // Only interactive use is guarded, so that scripts keep working without --force.
        const isInteractive = context.stderr.isTerminal
        if (isInteractive && force !== true) refuseConnected(name, await admin.members(options))
        await admin.replaceMember(name, address, options)
        const successor = (await admin.members(options)).find((member) => member.name === name)
        const invite = await inviteFor(trust, options)
        return joinNote(context, { name, address: successor?.address ?? 'HOST:PORT', invite }, endpoints)
      }),
    )
}

function chooseStateCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('choose-state', 'changes'))
    .description("when the members' states differ: keep this member's, and let the others take it")
    .argument('<name>', 'name of the member whose state is kept')
    .addOption(operatorKeyOption())
    .action((name: string, { operatorKey }: OperatorKeyFlag, command: Command) =>
      change(context, command, { chosen: name }, async (client, options) => {
        const signed = await signedChoice(context, client, sharedOptions(context, command), operatorKey, name)
        const { evidence, name: asked, operators = [] } = await client.admin.status(options)
        const isBft = evidence !== undefined
        await client.admin.chooseState(name, { ...options, signed }).catch((error: unknown) => {
          // The usual hint asks for a login, which is not enough on BFT.
          if (!isBft || !isNitroError(error, 'PermissionDenied')) throw error
          throw withHint(
            error,
            operators.length > 1
              ? 'one key is not enough here, so leave out --operator-key'
              : '--operator-key takes the file that "nitrostate trust operator-key" wrote for this cluster',
          )
        })
        return isBft && operatorKey === undefined
          ? `This choice holds for ${asked} only. Repeat it for each member that reports a difference, ${name} included.`
          : `The members that differ now take the state of ${name}. See when they are ready: ${context.invocation} status --cluster`
      }),
    )
}

function clearAlarmCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('clear-alarm', 'changes'))
    .description('after two clusters have met and one was chosen: clear the alarm on all its members')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ admin }, { output = 'table', timeoutMs }) => {
        await admin.clearAlarm({ timeoutMs })
        await printDone(context, output, { cleared: true }, 'The alarm of a second cluster is cleared.')
      }),
    )
}

function finishUpgradeCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('finish-upgrade', 'changes'))
    .description('after an update: switch the new flags on now, which ends the way back to the old release')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ admin }, { output = 'table', timeoutMs }) => {
        await admin.finishUpgrade({ timeoutMs })
        await printDone(context, output, { finished: true }, 'The upgrade is finished: the new flags are on.')
      }),
    )
}

/**
 * Refuses to replace a connected member, so that a user who follows the hint about a stale directory does not shut down
 * a healthy member. Throws `InvalidArgument`.
 */
function refuseConnected(name: string, members: readonly MemberInfo[]): void {
  const member = members.find((one) => one.name === name)
  if (member === undefined || !member.connected || member.incarnation === '') return
  throw new NitroError(
    'InvalidArgument',
    `${name} is running at ${member.address} and connected to the cluster; this command would shut it down for good. ` +
      `If its data is lost, stop it first; --force replaces it as it is`,
  )
}

/** Runs one change, prints it, and writes a note about the next step. */
async function change(
  context: CliContext,
  command: Command,
  row: Readonly<Record<string, string | undefined>>,
  run: (client: Client, options: RequestOptions, endpoints: readonly string[]) => Promise<string | undefined>,
): Promise<void> {
  await withClient(context, command, async (client, { endpoints, output, timeoutMs }) => {
    const next = await run(client, { timeoutMs }, endpoints)
    const given = Object.fromEntries(Object.entries(row).filter(([, value]) => value !== undefined))
    await printRecord(context, output ?? 'table', given, Object.keys(row)[0] ?? '')
    if (next !== undefined) await note(context, next)
  })
}

/**
 * Creates the invite that a machine needs to join an encrypted cluster. Returns undefined if encryption is not
 * required.
 */
async function inviteFor(trust: Trust, options: RequestOptions): Promise<string | undefined> {
  // The change has been made, so a failure to find out does not fail the command.
  const isRequired = await trust.status(options).then(
    (status) => status.isRequired,
    () => false,
  )
  return isRequired ? (await trust.invite(options)).invite : undefined
}

interface NewNode {
  readonly name: string
  readonly address: string
  /** Omitted for a replacement node, because the CLI does not know the path of its data directory. */
  readonly directory?: string
  readonly invite: string | undefined
}

function joinNote(
  { invocation }: CliContext,
  { name, address, directory, invite }: NewNode,
  endpoints: readonly string[],
): string {
  const own = ['--name', name, '--data-dir', directory ?? 'DIR', '--listen', address]
  const way = invite === undefined ? ['--join', endpoints.join(',')] : ['--invite', invite]
  const where =
    directory === undefined ? '; DIR is its usual data directory, which must be empty' : ' with an empty data directory'
  return `Now start the node${where}:\n  ${invocation} ${shellLine(['server', ...own, ...way])}`
}
