/**
 * The names of scheduled backups and their changes. CLUSTER is the beginning of the cluster's id, and TIME is when the backup began.
 *
 *   backup-CLUSTER-TIME.snap               a backup
 *   backup-CLUSTER-TIME-CHAIN.snap         the base of a chain; CHAIN is random, so two of one second have different names
 *   changes-CLUSTER-TIME-CHAIN-NUMBER.nsc  the files of that chain, from number 0 on
 *
 * An encrypted file ends in `.age`, and one that is being written in `.tmp`.
 */
export interface BackupName {
  readonly name: string
  readonly cluster: string
  /** NaN for an impossible date. */
  readonly timeMs: number
  readonly chain: string | undefined
  /** Undefined for a backup. */
  readonly number: number | undefined
  readonly isUnshipped: boolean
  readonly isPartial: boolean
}

const backupPattern =
  /^backup-([\da-f]{16})-(\d{8}T\d{6}Z)(?:-([\da-f]{12}))?(?:-unshipped)?\.snap(?:\.age)?(?:\.tmp)?$/
const changesPattern = /^changes-([\da-f]{16})-(\d{8}T\d{6}Z)-([\da-f]{12})-(\d{8})\.nsc(?:\.age)?(?:\.tmp)?$/
export const chainIdBytes = 6

export function timeText(timeMs: number): string {
  return new Date(timeMs).toJSON() ?? String(timeMs)
}

export function backupName(cluster: string, timeMs: number, isEncrypted: boolean, chain?: string): string {
  const time = timeText(timeMs).replaceAll(/[-:]|\.\d+/g, '')
  return `backup-${cluster}-${time}${chain === undefined ? '' : `-${chain}`}.snap${isEncrypted ? '.age' : ''}`
}

export function changesName(base: string, number: number): string {
  return base.replace('backup-', 'changes-').replace('.snap', `-${String(number).padStart(8, '0')}.nsc`)
}

/** Leaves out all other names. */
export function parseNames(names: readonly string[]): BackupName[] {
  return names.flatMap((name) => {
    const [, cluster, time = '', chain, digits] = backupPattern.exec(name) ?? changesPattern.exec(name) ?? []
    if (cluster === undefined) return []
    const timeMs = Date.parse(time.replace(/^(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'))
    const number = digits === undefined ? undefined : Number(digits)
    return {
      name,
      cluster,
      timeMs,
      chain,
      number,
      isUnshipped: name.includes('-unshipped.'),
      isPartial: name.endsWith('.tmp'),
    }
  })
}
