/** `nitrostate snapshot save|verify|restore`: creates, checks and restores backups of the whole state. */
import { statSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { Command, Option } from 'commander'
import { NitroError, hex, isNitroError } from '../../../base/index.ts'
import { StoredPrograms } from '../../../execution/index.ts'
import type { Client } from '../../client/index.ts'
import { homePath, readPeers, shellLine } from '../../server/index.ts'
import {
  checkPublicKeys,
  decryptSecret,
  isEtcdSnapshot,
  nodeCrypto,
  nodeFiles,
  verifyBackup,
  withEtcdSnapshot,
} from '../../disk/index.ts'
import type { BackupInfo, EtcdSnapshotInfo } from '../../disk/index.ts'
import { endpoint, integer } from '../arguments.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { ExitWith } from '../exit-codes.ts'
import { withHint } from '../failure.ts'
import { mergeFirstHint } from '../hints.ts'
import { keyFileOption } from '../key-file.ts'
import { refuseWithoutLaterChanges } from '../later-changes.ts'
import { printRecord, type Row } from '../output.ts'
import { showProgress, withPercentage } from '../progress.ts'
import { sharedOptions, addSharedOptions, withClient, type SharedOptions } from '../shared-options.ts'
import { copyToEtcdCommand } from './copy-to-etcd.ts'
import { listCommand, mergeCommand } from './snapshot-archive.ts'
import { snapshotKeyCommand } from './snapshot-key.ts'
import { revertCommand } from './snapshot-revert.ts'

interface SaveFlags {
  readonly encryptTo?: readonly string[]
  readonly secret: boolean
  readonly timeout?: number
}

interface RestoreFlags {
  readonly name?: string
  readonly dataDir: string
  readonly listen?: string
  readonly peers?: Readonly<Record<string, string>>
  readonly keys?: string
  readonly keyFile?: string
  readonly trial?: boolean
  readonly loseSecrets?: boolean
  readonly minRevision?: number
  readonly skipHashCheck?: boolean
}

type VerifyFlags = Pick<RestoreFlags, 'keyFile' | 'skipHashCheck'>

/** How long `save` waits for a node that is silent, as one is during a long pause. */
const silenceMs = 30_000

const examples = `
Examples:
  nitrostate snapshot save backup.snap
  nitrostate snapshot verify backup.snap

  # encrypted, and with the cluster secret
  nitrostate snapshot key backup.key
  nitrostate snapshot save backup.snap.age --encrypt-to age1...
  nitrostate snapshot verify backup.snap.age --key-file backup.key

  # a new cluster of one node
  nitrostate snapshot restore backup.snap --name n1 --data-dir data/n1 --listen 127.0.0.1:7401

  # the same from a file of "etcdctl snapshot save"
  nitrostate snapshot restore etcd.db --name n1 --data-dir data/n1 --listen 127.0.0.1:2379

  # a new cluster of replicas that use discover
  nitrostate snapshot restore backup.snap --data-dir data`

export function snapshotCommand(context: CliContext): Command {
  return new Command('snapshot')
    .description('save the whole state, check a backup, or start a new cluster from it')
    .addHelpText('after', examples)
    .addCommand(saveCommand(context))
    .addCommand(verifyCommand(context))
    .addCommand(listCommand(context))
    .addCommand(mergeCommand(context))
    .addCommand(restoreCommand(context))
    .addCommand(revertCommand(context))
    .addCommand(snapshotKeyCommand(context))
    .addCommand(copyToEtcdCommand(context))
}

function saveCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('save', 'reads'))
    .description('save the whole state to a file')
    .argument('<file>', 'file to write')
    .option(
      '--encrypt-to <key,...>',
      'encrypt to these public keys of age, and include the cluster secret; may be repeated',
      withKeys,
    )
    .option('--no-secret', 'with --encrypt-to: leave the cluster secret out')
    .addHelpText('after', '\nThe state is that of the node that answers. Without --timeout, there is no time limit.')
    .action(async (file: string, _options: unknown, command: Command) => {
      const { encryptTo, secret, timeout: timeoutMs } = command.optsWithGlobals<SaveFlags>()
      refuseDirectory(file)
      if (encryptTo !== undefined) await checkPublicKeys(encryptTo, '--encrypt-to')
      const { saveSnapshot } = await import('../../node/index.ts')
      const save = async (client: Client, { output }: SharedOptions): Promise<void> => {
        let received = 0
        const progress = showProgress(context, 'bytes saved', () => received)
        const onProgress = (bytes: number): void => void (received = bytes)
        const saving = interruptibly(context, (signal) =>
          saveSnapshot(client, file, { encryptTo, secret, timeoutMs, onProgress, signal }),
        )
        await Promise.allSettled([saving])
        await progress.stop()
        const { warning, holdsSecret, ...info } = await saving.catch(explainFileError(file, `the directory of ${file}`))
        const row = { file, ...info, ...(encryptTo && { encrypted: true, holdsSecret }) }
        await printRecord(context, output ?? 'table', row, 'file')
        if (warning !== undefined) await note(context, `Warning: ${escapeText(warning)}.`)
        if (encryptTo !== undefined && secret) await note(context, holdsSecret ? secretNote : noSecretNote)
      }
      await withClient(context, command, save, { silenceMs: timeoutMs ?? silenceMs })
    })
}

/** Lets a save remove its partial file before a signal ends the process. Shells and systemd tell that end from an exit code. */
function interruptibly<T>(context: CliContext, save: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interrupt = new AbortController()
  let received: string | undefined
  const stop = context.onInterrupt((name) => {
    received = name
    stop()
    interrupt.abort(new ExitWith(128 + constants.signals[name as NodeJS.Signals]))
  })
  return save(interrupt.signal).finally(() => {
    stop()
    if (received !== undefined) context.raise?.(received)
    interrupt.signal.throwIfAborted()
  })
}

const secretNote =
  'The backup holds the cluster secret: whoever has it and its key can read the secrets of apps, and make identities.'
const noSecretNote = 'The backup holds no cluster secret, since the cluster has none.'

function verifyCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('verify', 'standalone'), ['output'])
    .description('check that a snapshot file is not damaged, and list its programs')
    .argument('<file>', 'snapshot file of NitroState or etcd')
    .addOption(keyFileOption())
    .addOption(skipHashCheckOption())
    .action(async (file: string, flags: VerifyFlags, command: Command) => {
      const row = await verify(file, flags).catch(explainFileError(file))
      await printRecord(context, sharedOptions(context, command).output ?? 'table', row, 'file')
    })
}

async function verify(file: string, { keyFile, skipHashCheck }: VerifyFlags): Promise<Row> {
  if (await isEtcdSnapshot(nodeFiles, file)) {
    const options = { files: nodeFiles, crypto: nodeCrypto, skipHashCheck }
    return withEtcdSnapshot(file, options, async ({ info }) => ({ file, format: 'etcd', ...info }))
  }
  const stored = new StoredPrograms()
  const info = await verifyBackup(nodeFiles, file, { keyFile, visit: (key, value) => stored.add(key, value) })
  if (info.encryptedSecret && keyFile !== undefined) await decryptSecret(nodeFiles, info.encryptedSecret, keyFile)
  return { ...infoRow(file, info), programs: versionList(stored.inCode), modules: versionList(stored.deployed) }
}

function skipHashCheckOption(): Option {
  return new Option('--skip-hash-check', 'accept a database of etcd without a checksum, such as member/snap/db')
}

function restoreCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('restore', 'standalone'), ['output'])
    .description('create the data directory for a node of a new cluster from a snapshot file')
    .argument('<file>', 'snapshot file of NitroState or etcd')
    .option('--name <name>', 'name of the node that will use the directory (omit it with discover)')
    .requiredOption('--data-dir <dir>', 'directory to create; if it exists, it must be empty (required)', homePath)
    .addOption(new Option('--listen <host:port>', 'address of the node (omit it with discover)').argParser(endpoint))
    .addOption(
      new Option(
        '--peers <name=host:port,...>',
        'all members of the new cluster; restore each from the same file (default: only this node)',
      ).argParser(peerList),
    )
    .option('--keys <dir>', 'data directory of any old member: with it, identities and secrets stay valid', homePath)
    .addOption(keyFileOption())
    .option('--trial', 'leave the cluster secret out, so that no identity takes the copy for the original')
    .option('--lose-secrets', 'go on without the cluster secret, although apps have secrets that need it')
    .option(
      '--min-revision <n>',
      'with --peers: one first revision for all, such as the time in microseconds',
      integer(1),
    )
    .addOption(skipHashCheckOption())
    .action(async (file: string, flags: RestoreFlags, command: Command) => {
      await refuseWithoutLaterChanges(file)
      const { restoreSnapshot } = await import('../../node/index.ts')
      const { inviteAnew, hadDrawKey, hasUnusedSecret, isRotating, etcd, ...own } = await withPercentage(
        context,
        'restoring',
        (onProgress) => restoreSnapshot({ file, ...flags, onProgress }),
      ).catch(explainFileError(file))
      const result = etcd === undefined ? own : { clusterId: own.clusterId, ...etcd }
      const format = sharedOptions(context, command).output ?? 'table'
      const clusterId = format === 'table' && own.clusterId === '' ? 'chosen at the first start' : own.clusterId
      await printRecord(context, format, { ...result, clusterId }, 'clusterId')
      if (inviteAnew.length > 0 && flags.trial !== true) {
        const names = inviteAnew.map(escapeText).join(', ')
        const condition =
          Object.keys(flags.peers ?? {}).length > 1 ? 'Unless another member gets --keys' : 'Without --keys'
        await note(context, `${condition}, these must be invited anew: ${names}`)
      }
      if (hasUnusedSecret) await note(context, unusedSecretNote)
      if (isRotating) await note(context, rotationNote)
      if (hadDrawKey) await note(context, drawsNote(context))
      await note(context, startNote(context, flags, etcd))
    })
}

const rotationNote =
  'The backup was made during a rotation of the authority. If the old cluster finished it, identities work again after "trust rotate --finish --data-dir DIR".'

const unusedSecretNote =
  'The backup holds the cluster secret, still encrypted. To keep identities, restore it with --key-file.'

/** Turns an error about a file into a message that names the path as the user typed it. */
function explainFileError(file: string, missing = file): (error: unknown) => never {
  return (error) => {
    if (!isNitroError(error)) throw error
    const { code, details } = error
    if (code === 'NotFound') throw new NitroError(code, `${missing} does not exist`, { cause: error })
    if (details['path'] !== file) throw error
    if (details['errno'] === 'EISDIR')
      throw withHint(new NitroError(code, `${file} is a directory, not a file`, { cause: error }), mergeFirstHint)
    if (details['errno'] === 'EACCES') throw new NitroError(code, `this user may not read ${file}`, { cause: error })
    throw error
  }
}

/** Refuses a directory before the whole state is fetched. Throws `DiskFailed`, as writing to it would. */
function refuseDirectory(file: string): void {
  if (statSync(file, { throwIfNoEntry: false })?.isDirectory() !== true) return
  throw new NitroError('DiskFailed', `${file} is a directory; name a file in it, such as ${join(file, 'backup.snap')}`)
}

function infoRow(file: string, { isEncrypted, encryptedSecret, ...info }: BackupInfo): Row {
  const holdsSecret = encryptedSecret !== undefined
  const encryption = isEncrypted || holdsSecret ? { encrypted: isEncrypted, holdsSecret } : {}
  return { file, ...info, clusterId: hex(info.clusterId), ...encryption }
}

function versionList(programs: StoredPrograms['deployed']): readonly string[] | undefined {
  return programs.length === 0 ? undefined : programs.map(({ name, version }) => `${name} ${version}`)
}

function drawsNote({ invocation }: CliContext): string {
  return (
    `The restored cluster makes a new key of draws. Publish it before the next draw: "${invocation} draw --key".\n` +
    'Names in the backup keep their values; names that were drawn after it get other ones.'
  )
}

/** The flags with which a server is closest to etcd, as in the guide for moving. */
const etcdFlags = '--etcd-compatible --lease-keys 25000 --transaction-keys 25000 --previous-bytes 6M'

function startNote(
  { invocation }: CliContext,
  { name, dataDir, listen, peers }: RestoreFlags,
  etcd: EtcdSnapshotInfo | undefined,
): string {
  if (name === undefined || listen === undefined) {
    return (
      'Now start all replicas with their usual discover and join secret: one on this directory, the others on empty ones.\n' +
      (etcd ? `For etcd's clients, give all of them ${etcdFlags}.\n` : '') +
      'For a node without discover, restore with --name and --listen instead.'
    )
  }
  const list = Object.entries(peers ?? {}).map(([peer, address]) => `${peer}=${address}`)
  const own = ['--name', name, '--data-dir', dataDir, '--listen', listen]
  const others = list.length === 0 ? [] : ['--peers', list.join(',')]
  const line = shellLine(['server', ...own, ...others, ...(etcd ? etcdFlags.split(' ') : [])])
  const together =
    list.length > 1
      ? 'With TLS, give all the same --founding-secret. For BFT, add --consensus bft and --operator.\n'
      : ''
  const more = etcd
    ? etcdNote(etcd)
    : 'Once it runs, repeat the revocations and changes of passwords that came after the backup.\n' +
      'Add --tls on and --services if the old servers had them. If they had --programs or --backup-dir, add those too.'
  return `${together}${more} Now start the node:\n  ${invocation} ${line}`
}

function etcdNote({ authEnabled }: EtcdSnapshotInfo): string {
  const last = authEnabled ? '--tls on' : '--trusted-ca-user root'
  return (
    'If etcd spoke plain text, add --insecure.\n' +
    `If it checked client certificates, add its --cert-file, --key-file and --trusted-ca-file, and ${last}.\n` +
    'The page "Moving from etcd" of the manual has the other cases.'
  )
}

function withKeys(value: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), ...value.split(',').map((key) => key.trim())]
}

function peerList(value: string): Readonly<Record<string, string>> {
  return readPeers({ value, origin: '--peers' }) ?? {}
}
