/** `nitrostate snapshot save|verify|restore`: creates, checks and restores backups of the whole state. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { Command, Option } from 'commander'
import { NitroError, hex, isNitroError } from '../../../base/index.ts'
import { StoredPrograms } from '../../../execution/index.ts'
import { restoreSnapshot } from '../../node/index.ts'
import { homePath, readPeers, shellLine } from '../../server/index.ts'
import {
  isEtcdSnapshot,
  nodeCrypto,
  nodeFiles,
  saveSnapshotFile,
  verifySnapshotFile,
  withEtcdSnapshot,
} from '../../storage/index.ts'
import type { EtcdSnapshotInfo, SnapshotFileInfo } from '../../storage/index.ts'
import { endpoint } from '../arguments.ts'
import { escapeText } from '../bytes-text.ts'
import { note, type CliContext } from '../context.ts'
import { printRecord, type Row } from '../output.ts'
import { showProgress, withPercentage } from '../progress.ts'
import { sharedOptions, addSharedOptions, withClient } from '../shared-options.ts'
import { copyToEtcdCommand } from './copy-to-etcd.ts'
import { revertCommand } from './snapshot-revert.ts'

interface RestoreFlags {
  readonly name?: string
  readonly dataDir: string
  readonly listen?: string
  readonly peers?: Readonly<Record<string, string>>
  readonly keys?: string
  readonly skipHashCheck?: boolean
}

const examples = `
Examples:
  nitrostate snapshot save backup.snap
  nitrostate snapshot verify backup.snap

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
    .addCommand(restoreCommand(context))
    .addCommand(revertCommand(context))
    .addCommand(copyToEtcdCommand(context))
}

function saveCommand(context: CliContext): Command {
  return addSharedOptions(new Command('save'))
    .description('save the whole state to a file')
    .argument('<file>', 'file to write')
    .addHelpText('after', '\nThe state is that of the node that answers. Without --timeout, there is no time limit.')
    .action((file: string, _options: unknown, command: Command) => {
      refuseDirectory(file)
      return withClient(context, command, async ({ admin }, { output }) => {
        const { timeout: timeoutMs } = command.optsWithGlobals<{ readonly timeout?: number }>()
        let received = 0
        const progress = showProgress(context, 'bytes saved', () => received)
        const chunks = countBytes(admin.snapshot({ timeoutMs }), (bytes) => (received += bytes))
        try {
          const info = await saveSnapshotFile(nodeFiles, file, chunks).catch(
            explainFileError(file, `the directory of ${file}`),
          )
          await progress.stop()
          await printRecord(context, output ?? 'table', infoRow(file, info), 'file')
        } finally {
          await progress.stop()
        }
      })
    })
}

function verifyCommand(context: CliContext): Command {
  return addSharedOptions(new Command('verify'), ['output'])
    .description('check that a snapshot file is not damaged, and list its programs')
    .argument('<file>', 'snapshot file of NitroState or etcd')
    .addOption(skipHashCheckOption())
    .action(async (file: string, { skipHashCheck }: Pick<RestoreFlags, 'skipHashCheck'>, command: Command) => {
      const row = await verify(file, skipHashCheck).catch(explainFileError(file))
      await printRecord(context, sharedOptions(context, command).output ?? 'table', row, 'file')
    })
}

async function verify(file: string, skipHashCheck: boolean | undefined): Promise<Row> {
  if (await isEtcdSnapshot(nodeFiles, file)) {
    const options = { files: nodeFiles, crypto: nodeCrypto, skipHashCheck }
    return withEtcdSnapshot(file, options, async ({ info }) => ({ file, format: 'etcd', ...info }))
  }
  const stored = new StoredPrograms()
  const info = await verifySnapshotFile(nodeFiles, file, nodeCrypto, (key, value) => stored.add(key, value))
  return { ...infoRow(file, info), programs: versionList(stored.inCode), modules: versionList(stored.deployed) }
}

function skipHashCheckOption(): Option {
  return new Option('--skip-hash-check', 'accept a database of etcd without a checksum, such as member/snap/db')
}

function restoreCommand(context: CliContext): Command {
  return addSharedOptions(new Command('restore'), ['output'])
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
    .option('--keys <dir>', 'data directory of any old member: with it, all identities stay good', homePath)
    .addOption(skipHashCheckOption())
    .action(async (file: string, flags: RestoreFlags, command: Command) => {
      const { inviteAnew, hadDrawKey, etcd, ...own } = await withPercentage(context, 'converting', (onProgress) =>
        restoreSnapshot({ file, ...flags, onProgress }),
      ).catch(explainFileError(file))
      const result = etcd === undefined ? own : { clusterId: own.clusterId, ...etcd }
      await printRecord(context, sharedOptions(context, command).output ?? 'table', result, 'clusterId')
      if (inviteAnew.length > 0) {
        const names = inviteAnew.map(escapeText).join(', ')
        const condition =
          Object.keys(flags.peers ?? {}).length > 1 ? 'Unless another member gets --keys' : 'Without --keys'
        await note(context, `${condition}, the secrets of apps are lost, and these must be invited anew: ${names}`)
      }
      if (hadDrawKey) await note(context, drawsNote(context))
      await note(context, startNote(context, flags, etcd))
    })
}

/** Turns an error about a file into a message that names the path as the user typed it. */
function explainFileError(file: string, missing = file): (error: unknown) => never {
  return (error) => {
    if (!isNitroError(error)) throw error
    const { code, details } = error
    if (code === 'NotFound') throw new NitroError(code, `${missing} does not exist`, { cause: error })
    if (details['path'] !== file) throw error
    if (details['errno'] === 'EISDIR')
      throw new NitroError(code, `${file} is a directory, not a file`, { cause: error })
    if (details['errno'] === 'EACCES') throw new NitroError(code, `this user may not read ${file}`, { cause: error })
    throw error
  }
}

/** Refuses a directory before the whole state is fetched. Throws `DiskFailed`, as writing to it would. */
function refuseDirectory(file: string): void {
  if (statSync(file, { throwIfNoEntry: false })?.isDirectory() !== true) return
  throw new NitroError('DiskFailed', `${file} is a directory; name a file in it, such as ${join(file, 'backup.snap')}`)
}

function infoRow(file: string, info: SnapshotFileInfo): Row {
  return { file, ...info, clusterId: hex(info.clusterId) }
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

function startNote(
  { invocation }: CliContext,
  { name, dataDir, listen, peers }: RestoreFlags,
  etcd: EtcdSnapshotInfo | undefined,
): string {
  if (name === undefined || listen === undefined) {
    return (
      'Now start all replicas with their usual discover and join secret: one on this directory, the others on empty ones.\n' +
      'For a node without discover, restore with --name and --listen instead.'
    )
  }
  const list = Object.entries(peers ?? {}).map(([peer, address]) => `${peer}=${address}`)
  const own = ['--name', name, '--data-dir', dataDir, '--listen', listen]
  const others = list.length === 0 ? [] : ['--peers', list.join(',')]
  const line = shellLine(['server', ...own, ...others])
  const together =
    list.length > 1
      ? 'With TLS, give all the same --founding-secret. For BFT, add --consensus bft and --operator.\n'
      : ''
  const more = etcd
    ? etcdNote(etcd)
    : 'Add --tls on and --services if the old servers had them. If they had --programs, add that too.'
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

function peerList(value: string): Readonly<Record<string, string>> {
  return readPeers({ value, origin: '--peers' }) ?? {}
}

async function* countBytes(
  chunks: AsyncIterable<Uint8Array>,
  count: (bytes: number) => void,
): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks) {
    count(chunk.length)
    yield chunk
  }
}
