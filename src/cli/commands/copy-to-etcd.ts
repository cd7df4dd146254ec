/** `nitrostate snapshot copy-to-etcd URL`: moves the keys and leases of a cluster into an empty etcd. */
import { readFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import { auditStream } from '../../../execution/index.ts'
import type { Client } from '../../client/index.ts'
import type { CopyOptions } from '../../platform/gateway/etcd/copy/copy.ts'
import { homePath, shellLine } from '../../server/index.ts'
import { decodeInput, normalizePem } from '../../text/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { printRecord } from '../output.ts'
import { withPercentage } from '../progress.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

interface Flags {
  readonly etcdCacert?: string
  readonly etcdCert?: string
  readonly etcdKey?: string
  readonly allowOlderRevisions?: boolean
}

/** Covers the writes between the refusal and the next attempt. */
const revisionMargin = 1_000_000_000

const examples = `
Stop the writers first. Leases keep their ids and begin anew; keys get new revisions. Users, roles,
documents, streams, queues and NitroState's own locks are not copied.

Examples:
  nitrostate snapshot copy-to-etcd http://127.0.0.1:2379`

export function copyToEtcdCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('copy-to-etcd', 'reads'))
    .description('copy all keys and leases into an empty etcd')
    .argument('<url>', 'client URL of one member of etcd')
    .option('--etcd-cacert <file>', "authority of etcd's certificate, PEM", homePath)
    .option('--etcd-cert <file>', 'client certificate for etcd, PEM', homePath)
    .option('--etcd-key <file>', 'its private key (default: read from the certificate file)', homePath)
    .option('--allow-older-revisions', 'copy although etcd is at a lower revision; all clients must then restart')
    .addHelpText('after', examples)
    .action(async (typed: string, flags: Flags, command: Command) => {
      const target = await targetOf(typed, flags)
      const { copyToEtcd } = await import('../../platform/gateway/etcd/copy/copy.ts')
      await withClient(context, command, async (client, { output, timeoutMs }) => {
        const leftBehind = await whatStays(client)
        const options = {
          ...target,
          clock: context.clock,
          scheduler: context.scheduler,
          timeoutMs,
          allowOlderRevisions: flags.allowOlderRevisions,
        }
        let hasBegun = false
        const result = await withPercentage(context, 'copying', (report) => {
          const onProgress = (share: number): void => {
            hasBegun = true
            report(share)
          }
          return copyToEtcd(client, { ...options, onProgress })
        }).catch((error: unknown) => explain(error, hasBegun ? etcdctlFor(target.url, flags) : undefined))
        await printRecord(context, output ?? 'table', { ...result }, 'keys')
        if (leftBehind !== '') await note(context, `Not copied: ${leftBehind}.`)
        if (result.laterRevisions === 0) return
        await note(
          context,
          'warning: the cluster changed during the copy, and etcd lacks these changes. Unless only leases have ended, stop the writers and copy again.',
        )
      })
    })
}

async function targetOf(typed: string, flags: Flags): Promise<Pick<CopyOptions, 'url' | 'tls'>> {
  const { etcdCacert, etcdCert, etcdKey = etcdCert } = flags
  const hasFiles = (etcdCacert ?? etcdKey) !== undefined
  const url = URL.parse(typed.includes('://') ? typed : `${hasFiles ? 'https' : 'http'}://${typed}`)
  if (url === null || !(hasFiles ? /^https:$/ : /^https?:$/).test(url.protocol) || url.href !== `${url.origin}/`) {
    const example = `${hasFiles ? 'https' : 'http'}://10.0.0.1:2379`
    throw new NitroError('InvalidArgument', `give the URL of one member of etcd, such as ${example}`)
  }
  try {
    const read = async (path?: string): Promise<string | undefined> =>
      path && normalizePem(await decodeInput(await readFile(path), path))
    const tls = { ca: await read(etcdCacert), cert: await read(etcdCert), key: await read(etcdKey) }
    const { createSecureContext } = await import('node:tls')
    createSecureContext(tls)
    return { url: url.origin, tls }
  } catch (error) {
    throw new NitroError(
      'InvalidArgument',
      `--etcd-cacert and --etcd-cert must be certificates in PEM, and --etcd-key the latter's key: ${messageOf(error)}`,
      {
        cause: error,
      },
    )
  }
}

export async function whatStays({ admin, auth, engine, streams }: Client): Promise<string> {
  const users = (await auth.userList()).length
  const { kinds } = (await admin.usage().catch(() => undefined)) ?? {}
  const { listQueues } = await import('../../platform/service/codec.ts')
  const queues = await listQueues(engine, '')
  const counts = { users, documents: kinds?.documents.count, streams: 0, queues: queues.length }
  if (kinds?.streams.count) for await (const { name } of streams.list()) if (name !== auditStream) counts.streams++
  return Object.entries(counts)
    .flatMap(([kind, count]) => (count ? `${kind} (${count})` : []))
    .join(', ')
}

/** Without its endpoint, etcdctl would reach the local member of this cluster. */
function etcdctlFor(url: string, { etcdCacert: cacert, etcdCert: cert, etcdKey: key = cert }: Flags): string {
  const flags = Object.entries({ endpoints: url, cacert, cert, key })
  return shellLine(['etcdctl', ...flags.flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value]))])
}

/** `etcdctl` is given once the copy has begun. */
function explain(error: unknown, etcdctl: string | undefined): never {
  if (!isNitroError(error)) throw error
  const { isEtcdUnreachable, neededRevision } = error.details
  if (etcdctl !== undefined) {
    const steps = [`empty etcd with "${etcdctl} del --from-key ''"`]
    if (error.message.includes('space exceeded'))
      steps.push(`raise its --quota-backend-bytes, run "${etcdctl} alarm disarm"`)
    if (error.code === 'Compacted') steps.push('stop the programs that write to this cluster or compact it')
    throw withHint(error, `the copy is incomplete: ${steps.join(', ')}, and copy again`)
  }
  if (typeof neededRevision === 'number') {
    const restore = `etcdutl snapshot restore --bump-revision ${neededRevision + revisionMargin} --mark-compacted`
    const other = 'or give --allow-older-revisions, and restart all clients afterwards'
    throw withHint(error, `save a snapshot of the empty etcd, and make its members anew with "${restore}"; ${other}`)
  }
  if (isEtcdUnreachable !== true) throw error
  throw withHint(
    error,
    "check etcd's client URL with its scheme, and for https --etcd-cacert, --etcd-cert and --etcd-key",
  )
}
