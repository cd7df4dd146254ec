/**
 * Turns a fatal server error into an exit code and a paragraph for the operator: what happened, and the exact command
 * to run next.
 */
import { dirname } from 'node:path'
import { isNitroError, messageOf, stackOf, type ErrorCode, type NitroError } from '../../base/index.ts'
import { asTyped } from './invocation.ts'
import type { ServerOptions } from './options.ts'
import { shellLine } from './shell.ts'

/** Exit codes of the daemon. Codes that the CLI also uses mean the same there. `final`: a restart without a change would fail again. */
export const serverExit = { ok: 0, error: 1, usage: 2, unavailable: 5, final: 6 } as const

type Advice = (options: ServerOptions, error: NitroError) => string

const advice: Partial<Record<ErrorCode, Advice>> = {
  IdentityLost: (options, { details }) =>
    details['isTaken'] === true
      ? takenAdvice(options)
      : replaceCommands(options, 'Next, while the other members have a quorum:'),
  LogDamaged: (options) =>
    `A vote or an acknowledged write may be gone, so this node must not take part as it is. ${recoverAdvice(options)}${replaceAdvice(options)}`,
  Removed: removedAdvice,
  WrongCluster: (options) =>
    `The directory ${options.dataDir} belongs to another cluster than the one at these addresses. ` +
    'Check --peers or --join, or give another --data-dir.',
  DuplicateName: (options) =>
    `Another running process calls itself "${options.name}". Stop it, or start this one with another --name.`,
  AddressInUse: (options) =>
    `Something already listens on ${options.listen}. ${otherNames(options)}` +
    'See what it is, or choose another address with --listen:\n' +
    `  lsof -nP -iTCP:${options.listen.slice(options.listen.lastIndexOf(':') + 1)} -sTCP:LISTEN`,
  InsecureAddress: (options) =>
    `Other hosts could reach ${options.listen}, and --tls off leaves everything in plain text. ` +
    'Leave --tls out, listen on 127.0.0.1, or add --insecure if the network between the nodes is trusted.',
  DirectoryLocked: (options) =>
    `Another process uses ${options.dataDir}. Stop it, or give this node a directory of its own with --data-dir.`,
  DirectoryUnusable: (options) =>
    'See what is in the way and who may write there, or, for a new node, choose another directory with --data-dir:\n' +
    `  ls -ld ${shellLine([dirname(options.dataDir), options.dataDir])} && ls -l ${directory(options)}`,
  DiskFull: (options) =>
    `Free space on the disk of ${options.dataDir}, then start the node again; nothing acknowledged is lost:\n  df -h ${directory(options)}`,
  DiskFailed: (options) =>
    `The disk under ${options.dataDir} refused a write, so what it holds is not certain. Check the disk ` +
    '(dmesg, SMART), then start the node again: it verifies its log and says whether it can go on.',
  StateDiverged: (options, { details }) =>
    details['index'] === undefined
      ? `The log of this node differs from that of a quorum. ${replaceAdvice(options)}`
      : 'Give this node the same programs as the others, and start it again. It then stays up, but serves no client ' +
        `until it has the state of another member:\n  nitrostate member choose-state NAME --endpoints ${others(options)}`,
  ReplayRefused: (options) =>
    `Nothing in ${options.dataDir} is lost, and the new outcome was neither stored nor served. ` +
    'With --accept-changed-results, answers that clients got before the crash may no longer hold.',
  UnsupportedFormat: () => 'The data was written by a newer version. Start this node with that version again.',
  UnsupportedVersion: ({ flagsUpTo }) =>
    flagsUpTo === undefined
      ? 'Start this node with a version the other members understand; see "nitrostate --version".'
      : `Start this node without --flags-up-to ${flagsUpTo}: that is for the time before the flags of the new release are in force.`,
  MemberUnknown: (options) =>
    `Reserve the place first, then start this node again:\n` +
    `  nitrostate member add ${options.name} ${address(options)} --endpoints ${others(options)}`,
  InviteInvalid: (options) =>
    `Make an invite for this machine on a member, then start this node with it:\n` +
    `  nitrostate invite --data-dir DIR\n  ${startCommand(options, true)}`,
  Unavailable: silentAdvice,
  Timeout: silentAdvice,
  DataCorrupt: (options, error) =>
    error.details['removable'] === undefined
      ? replaceAdvice(options)
      : 'Remove only that file, and start the node again.',
  SnapshotInvalid: () => 'Restore another backup; "nitrostate snapshot verify FILE" checks one.',
  NotBootstrapped: (options) =>
    `A new cluster forms once every node of --peers is running with the same list: ${peerList(options)}.`,
}

/** The errors after which a replica with `--discover` heals at its next start. */
const healedByRestart: ReadonlySet<ErrorCode> = new Set(['IdentityLost', 'LogDamaged', 'Removed'])

/** Takes precedence with `--discover`, where no member is added or replaced by hand. */
const replicaAdvice: Partial<Record<ErrorCode, Advice>> = {
  IdentityLost: restartAdvice,
  LogDamaged: restartAdvice,
  Removed: restartAdvice,
  QuorumLost: () =>
    'Start this replica again with the same settings. It starts empty, and founds or joins a new cluster with the others.',
  WrongCluster: (options) =>
    `The directory ${options.dataDir} belongs to another cluster than the replicas at ${options.discover}. ` +
    'Check --discover, or give another --data-dir.',
  DuplicateName: (options) =>
    `Another process runs with a copy of ${options.dataDir}. Start each new replica with an empty directory.`,
  MemberUnknown: replaceAdvice,
}

/** The paragraph for standard error, including the last newline. */
export function explainFatal(error: unknown, options: ServerOptions): string {
  if (!isNitroError(error) || error.code === 'Internal') {
    return (
      `error: internal: ${stackOf(error) ?? messageOf(error)}\n` +
      'hint: This is a defect in NitroState; the node stopped rather than go on. Its data directory is good: start it again.\n'
    )
  }
  const forReplica = options.discover === undefined ? undefined : replicaAdvice[error.code]
  const next = (forReplica ?? advice[error.code])?.(options, error) ?? 'see "nitrostate server --help"'
  return asTyped(`error: ${error.code}: ${error.message}\nhint: ${next}\n`, options.invocation)
}

/** The exit code for an error that ended the server. */
export function exitCodeOf(error: unknown, { discover }: Pick<ServerOptions, 'discover'> = {}): number {
  if (!isNitroError(error)) return serverExit.error
  // Supervisors do not restart a server that exits with `final`.
  if (discover !== undefined && healedByRestart.has(error.code)) return serverExit.error
  switch (error.code) {
    case 'InvalidArgument':
    case 'InsecureAddress':
    case 'InviteInvalid':
    case 'ProtocolMismatch':
      return serverExit.usage
    case 'Unavailable':
    case 'Timeout':
    case 'NotBootstrapped':
      return serverExit.unavailable
    case 'IdentityLost':
    case 'LogDamaged':
    case 'Removed':
    case 'ReplayRefused':
    case 'StateDiverged':
      return serverExit.final
    default:
      return serverExit.error
  }
}

function restartAdvice({ dataDir }: ServerOptions): string {
  return `Start this replica again with the same settings. It sets the files in ${dataDir} aside, and joins as a new member.`
}

/** Never suggests `member replace` for an old data directory, because that would remove its healthy successor. */
function removedAdvice(options: ServerOptions, error: NitroError): string {
  const { name, dataDir } = options
  const hasJoined = hasSuccessorJoined(error)
  if (hasJoined === true) {
    return (
      `The directory ${dataDir} is not needed any more. ` +
      'Delete it once `nitrostate member list` shows that the successor has caught up.'
    )
  }
  const aside = moveAside(options, 'removed')
  if (hasJoined === false) {
    return `Its place waits for a new process with an empty directory:\n${aside}  ${startCommand(options)}`
  }
  return (
    `The cluster has taken "${name}" out. If it was replaced, the directory ${dataDir} is not needed any more. ` +
    'To bring it back as a new member, keep the old directory aside and run:\n' +
    aside +
    joinCommands(options, 'add')
  )
}

/** Undefined if the removed member has no known successor. */
function hasSuccessorJoined({ details, message }: NitroError): boolean | undefined {
  const hasJoined = details['hasSuccessorJoined']
  if (typeof hasJoined === 'boolean') return hasJoined
  // Older peers do not send this detail, and a link that a peer closes carries no details at all.
  return message.includes(' was replaced, ') ? !message.includes(' has not joined') : undefined
}

/** The data directory holds nothing but the rejected name, so it is safe to move aside. */
function takenAdvice(options: ServerOptions): string {
  const { name } = options
  return (
    `Start this machine under a name of its own, with the same invite. Only if it is to take the place of a lost ${name}, ` +
    `use the line that "nitrostate member replace ${name}" prints.\n` +
    `${moveAside(options, 'unused')}  ${startCommand({ ...options, name: `${name}-2` })}`
  )
}

function silentAdvice(options: ServerOptions): string {
  return `See whether the other members answer, then start this node again:\n  nitrostate status --endpoints ${others(options)}`
}

function recoverAdvice(options: ServerOptions): string {
  const command = `"nitrostate member recover ${directory(options)}"`
  return `If it is the only member, or a majority is lost for good, ${command} can save its state. `
}

function replaceAdvice(options: ServerOptions): string {
  const { name, listen, peers, join } = options
  if (options.discover !== undefined) {
    return (
      'While the other replicas have a quorum, keep the old directory aside, and start this replica again with the same ' +
      `settings:\n${moveAside(options, 'lost').trimEnd()}`
    )
  }
  if (peers !== undefined && Object.keys(peers).length < 2 && join === undefined) {
    return (
      'There is no other member to rebuild from. Restore the last snapshot into an empty directory:\n' +
      `  nitrostate snapshot restore SNAPSHOT --name ${name} --data-dir ${directory(options, '.restored')} --listen ${listen}`
    )
  }
  return replaceCommands(
    options,
    'While the other members have a quorum, replace this node: keep the old directory aside, give its place to a new ' +
      'process, and start that one with an empty directory:',
  )
}

function replaceCommands(options: ServerOptions, lead: string): string {
  return `${lead}\n` + moveAside(options, 'lost') + joinCommands(options, 'replace')
}

/** On BFT the node starts first, because the operator signs for its keys. */
function joinCommands(options: ServerOptions, verb: 'add' | 'replace'): string {
  const isBft = options.consensus === 'bft'
  const member = isBft || verb === 'add' ? `${options.name} ${address(options)}` : options.name
  const change = `nitrostate member ${verb} ${member} --endpoints ${others(options)}`
  if (!isBft) return `  ${change}\n  ${startCommand(options)}`
  return `  ${startCommand(options)}\n  ${change} --operator-key FILE --fingerprint FINGERPRINT`
}

function startCommand(options: ServerOptions, isInvited = options.invite !== undefined): string {
  const way = isInvited ? '--invite INVITE' : `--join ${others(options)}`
  const bft = options.consensus === 'bft' ? ` --consensus bft --operator ${options.operator ?? 'KEY'}` : ''
  return `nitrostate server --name ${options.name} --data-dir ${directory(options)} --listen ${options.listen} ${way}${bft}`
}

function moveAside(options: ServerOptions, ending: string): string {
  return `  mv ${directory(options)} ${directory(options, `.${ending}`)}\n`
}

/** The data directory as a word of a command line. */
function directory({ dataDir }: ServerOptions, ending = ''): string {
  return shellLine([dataDir + ending])
}

function address(options: ServerOptions): string {
  return options.advertise ?? options.listen
}

/** Adds a hint for a common mistake: copying the command line for another node without changing `--name`. */
function otherNames({ name, listen, peers }: ServerOptions): string {
  const others = Object.keys(peers ?? {}).filter((one) => one !== name)
  if (others.length === 0 || peers?.[name] !== listen) return ''
  return `If that is "${name}" itself, give this node its own --name (${others.join(' or ')}) and --data-dir. `
}

/** Addresses of the other members, as far as the options name them. */
function others(options: ServerOptions): string {
  if (options.discover !== undefined) return options.discover.replace(/^dns:(?=[^,]*:)/, '')
  const fromPeers = Object.entries(options.peers ?? {}).filter(([name]) => name !== options.name)
  const list = options.join ?? fromPeers.map(([, at]) => at)
  return list.length === 0 ? 'HOST:PORT' : list.join(',')
}

function peerList(options: ServerOptions): string {
  return Object.entries(options.peers ?? {})
    .map(([name, at]) => `${name}=${at}`)
    .join(',')
}
