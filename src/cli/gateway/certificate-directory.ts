/** Keeps the last valid version of each certificate in the directory of `--cert-dir`. */
import { messageOf } from '../../../base/index.ts'
import type { OperatorPair } from '../../identity/index.ts'
import { OperatorCertificates } from '../../node/trust/operator-certificates.ts'
import type { OperatorOptions } from '../../node/trust/operator-certificates.ts'
import { findPairs, isRemoved } from './certificate-files.ts'
import type { PairFiles } from './certificate-files.ts'

interface Entry {
  readonly files: PairFiles
  readonly loader: OperatorCertificates
  /** A pair is dropped when two reads in a row miss it, because some tools delete files before they write new ones. */
  readonly isMissing: boolean
}

export class CertificateDirectory {
  private readonly path: string
  private readonly options: OperatorOptions
  private entries = new Map<string, Entry>()
  /** The failures of the last read, which are not logged again. */
  private failures = new Set<string>()

  constructor(path: string, options: OperatorOptions) {
    this.path = path
    this.options = options
  }

  get pairs(): readonly OperatorPair[] {
    return [...this.entries.values()].flatMap(({ loader }) => loader.pair ?? [])
  }

  /** Reads the directory once, and logs failures. Resolves with false, and changes nothing, if it cannot be listed. */
  async read(): Promise<boolean> {
    const logged = this.failures
    this.failures = new Set()
    const warn = (error: unknown): undefined => {
      const reason = messageOf(error)
      this.failures.add(reason)
      if (logged.has(reason)) return
      this.options.logger.warn({ reason }, 'could not search for certificates; any previous ones stay in use')
    }
    const found = await findPairs(this.path, warn).catch(warn)
    if (found === undefined) return false
    this.entries = await this.entriesFor(found)
    for (const { loader, isMissing } of this.entries.values()) if (!isMissing) await loader.read()
    return true
  }

  private async entriesFor(found: readonly PairFiles[]): Promise<Map<string, Entry>> {
    const entries = new Map<string, Entry>()
    for (const files of found) {
      const id = `${files.certFile} and ${files.keyFile}`
      const loader = this.entries.get(id)?.loader ?? new OperatorCertificates({ ...this.options, ...files })
      entries.set(id, { files, loader, isMissing: false })
    }
    for (const [id, entry] of this.entries) {
      if (entries.has(id) || entry.loader.pair === undefined) continue
      const isMissing = await isRemoved(entry.files)
      if (isMissing && entry.isMissing) this.options.logger.info({ files: id }, 'the certificate files were removed')
      else entries.set(id, { ...entry, isMissing })
    }
    return entries
  }
}
