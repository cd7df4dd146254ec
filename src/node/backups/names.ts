/**
 * The names of scheduled backups and their changes. CLUSTER is the beginning of the cluster's id, and TIME is when the backup began.
 *
 *   backup-CLUSTER-TIME.snap                     a backup
 *   backup-CLUSTER-TIME-CHAIN.snap               the base of a chain; CHAIN is random, so two of one second have different names
 *   changes-CLUSTER-TIME-CHAIN-NUMBER-INDEX.nsc  the files of that chain, from number 0 on, with the log index that each reaches
 *
 * In a restored cluster, INDEX is followed by its origin: `-from-CLUSTER-INDEX`. An encrypted file ends in `.age`, and one that is
 * being written in `.tmp`.
 */
import type { Origin } from '../../replica/index.ts'

export interface BackupName {
  readonly name: string
  readonly cluster: string
  /** NaN for an impossible date. */
  readonly timeMs: number
  readonly chain: string | undefined
  /** Undefined for a backup. */
  readonly number: number | undefined
  readonly index: number | undefined
  readonly origin: Origin | undefined
  readonly isUnshipped: boolean
  readonly isPartial: boolean
}

const backupPattern =
  /^backup-([\da-f]{16})-(\d{8}T\d{6}Z)(?:-([\da-f]{12}))?(?:-unshipped)?\.snap(?:\.age)?(?:\.tmp)?$/
const changesPattern =
  /^changes-([\da-f]{16})-(\d{8}T\d{6}Z)-([\da-f]{12})-(\d{8})-(\d+)(?:-from-([\da-f]{16})-(\d+))?\.nsc(?:\.age)?(?:\.tmp)?$/
export const chainIdBytes = 6

export function timeText(timeMs: number): string {
  return new Date(timeMs).toJSON() ?? String(timeMs)
}

export function backupName(cluster: string, timeMs: number, isEncrypted: boolean, chain?: string): string {
  const time = timeText(timeMs).replaceAll(/[-:]|\.\d+/g, '')
  return `backup-${cluster}-${time}${chain === undefined ? '' : `-${chain}`}.snap${isEncrypted ? '.age' : ''}`
}

export function changesName(base: string, number: number, index: number, origin?: Origin): string {
  return base.replace('backup-', 'changes-').replace('.snap', changesEnding(number, index, origin))
}

export function changesEnding(number: number, index: number, origin: Origin | undefined): string {
  const from = origin === undefined ? '' : `-from-${origin.clusterId.slice(0, 16)}-${origin.index}`
  // The origin may come from another member, which must not decide a path.
  return `-${String(number).padStart(8, '0')}-${index}${/^-from-[\da-f]{16}-\d+$/.test(from) ? from : ''}.nsc`
}

/** Leaves out all other names. */
export function parseNames(names: readonly string[]): BackupName[] {
  return names.flatMap((name) => {
    const [, cluster, time = '', chain, digits, index, parent, parentIndex] =
      backupPattern.exec(name) ?? changesPattern.exec(name) ?? []
    if (cluster === undefined) return []
    const timeMs = Date.parse(time.replace(/^(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'))
    const number = digits === undefined ? undefined : Number(digits)
    return {
      name,
      cluster,
      timeMs,
      chain,
      number,
      index: index === undefined ? undefined : Number(index),
      origin: parent === undefined ? undefined : { clusterId: parent, index: Number(parentIndex) },
      isUnshipped: name.includes('-unshipped.'),
      isPartial: name.endsWith('.tmp'),
    }
  })
}
