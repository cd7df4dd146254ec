/** The checked options of one run of `snapshot revert`. */
import type { OutputFormat } from '../output.ts'
import type { Rules } from './compare.ts'
import type { Selection } from './selection.ts'
import type { BackupSource } from './sources.ts'

export interface Request extends Pick<Rules, 'keepNew' | 'onlyMissing' | 'leased'> {
  readonly selection: Selection
  /** The words that named the selection, for the commands that the output suggests. */
  readonly selectionWords: readonly string[]
  readonly source: { readonly revision: number } | Omit<BackupSource, 'checkCluster'>
  readonly allowsOtherCluster: boolean
  readonly isDryRun: boolean
  readonly workDir: string | undefined
  readonly output: OutputFormat
  readonly timeoutMs: number
  readonly signal: AbortSignal
}
