/**
 * Keeps copies of documents with changes that the cluster lacks, until the application sends them again or discards
 * them. A copy is stored apart from the document's record, so the key stays usable. Its name begins with a zero byte, as no
 * key does.
 *
 *   copy   u8 format, blob name, u32 cluster, uint created, uint revision, u8 whether the document is missing, blob document
 */
import { ByteReader, ByteWriter, NitroError, checksum32, fromLatin1, latin1, text, utf8 } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import type { Version } from '../../../crdt/index.ts'
import type { DocumentWarning, KeptCopy } from '../../api/index.ts'
import { keyOf } from '../checks.ts'
import type { DocumentLog } from '../log.ts'
import type { DocumentPorts } from '../sender.ts'
import { resend } from './resend.ts'
import type { DocumentStorage } from './storage.ts'

/** It differs from the format of records, so older releases leave a copy alone. */
const copyFormat = 2
const allCopies = '\0kept/'

export interface StoredCopy {
  readonly name: string
  readonly cluster: number
  readonly created: number
  readonly revision: number
  /** Whether the cluster lacks the document, and not just some of its changes. */
  readonly isMissing: boolean
  /** As `Doc.encode` writes it, with the changes that were pending. */
  readonly document: Uint8Array
}

/** What the application is told about a new copy. */
export type Loss = Pick<DocumentWarning, 'reason' | 'error'>

export function lossByRestore(): Loss {
  const message =
    'the cluster was restored from a backup or replaced, and lacks changes that this device has; the copy has them'
  return { reason: 'restored', error: new NitroError('PastMissing', message) }
}

interface KeptCopiesParts {
  readonly storage: DocumentStorage
  /** Removes a record that only says that there is no document. */
  readonly removeIfEmpty: (name: string) => Promise<void>
  readonly log: DocumentLog
  readonly ports: DocumentPorts
  /** Removes the record of a document if it has this create revision, and is not of another cluster. */
  readonly removeRecord: (name: string, created: number, cluster: number) => Promise<void>
}

export class KeptCopies {
  private readonly parts: KeptCopiesParts
  /** The storage names of the copies that this process has reported. */
  private readonly reported = new Set<string>()
  /** By create revision. A handle may still have a discarded copy, and must not store it again. */
  private readonly discarded = new Map<
    number,
    { readonly name: string; readonly revision: number; readonly version: Version }
  >()

  constructor(parts: KeptCopiesParts) {
    this.parts = parts
  }

  /** Stores and reports a copy, unless another one has all of its changes. If the storage fails, it is still reported. */
  async add(copy: StoredCopy, loss: Loss): Promise<void> {
    const { storage } = this.parts
    const doc = openCopy(copy)
    const at = storageNameOf(copy)
    let isNews = !this.reported.has(at)
    this.reported.add(at)
    try {
      const others = (await this.of(copy.name)).filter(({ created }) => created === copy.created)
      if (this.isDiscarded(copy) || others.some((other) => isWithin(copy, openCopy(other).version()))) {
        isNews = false
        return
      }
      await storage.write(at, encodeCopy(copy))
      for (const other of others) if (isWithin(other, doc.version())) await storage.remove(storageNameOf(other))
    } finally {
      if (isNews) this.report(copy, { ...loss, copy: doc })
    }
  }

  private isDiscarded(copy: StoredCopy): boolean {
    const last = this.discarded.get(copy.created)
    return last?.name === copy.name && copy.revision <= last.revision && isWithin(copy, last.version)
  }

  /** The copies of one key, newest first. */
  async of(name: string): Promise<StoredCopy[]> {
    const copies = await Promise.all((await this.parts.storage.names(prefixOf(name))).map((at) => this.read(at)))
    return copies.flatMap((copy) => (copy?.name === name ? copy : [])).sort((a, b) => b.revision - a.revision)
  }

  /**
   * Reports the copies that other processes have stored. The reason is not `restored`, because an application that
   * answers that by writing the content anew would do so at every start.
   */
  async remind(): Promise<void> {
    for (const at of await this.parts.storage.names(allCopies)) {
      const copy = this.reported.has(at) ? undefined : await this.read(at)
      if (copy === undefined || this.reported.has(at)) continue
      this.reported.add(at)
      const message = 'this device keeps a copy that the cluster lacks; call kept.resend or kept.discard in onWarning'
      this.report(copy, { reason: 'unsent', error: new NitroError('PastMissing', message) })
    }
  }

  private report(copy: StoredCopy, warning: Omit<DocumentWarning, 'key'>): void {
    const { log, ports, storage, removeRecord } = this.parts
    const key = text(fromLatin1(copy.name))
    const discard = async (): Promise<void> => {
      this.discarded.set(copy.created, { name: copy.name, revision: copy.revision, version: openCopy(copy).version() })
      // Opening the copy offline has made a record of it again.
      if (copy.isMissing) await removeRecord(copy.name, copy.created, copy.cluster)
      await storage.remove(storageNameOf(copy))
      this.reported.delete(storageNameOf(copy))
    }
    const kept: KeptCopy = {
      read: () => openCopy(copy),
      discard,
      resend: async (target = key) => {
        const name = latin1(utf8(keyOf(target)))
        await resend(log, ports, name, openCopy(copy))
        // Otherwise the document would open empty, and get its content only later.
        await this.parts.removeIfEmpty(name)
        await discard()
      },
    }
    ports.warn?.({ key, ...warning, kept })
  }

  private async read(at: string): Promise<StoredCopy | undefined> {
    const bytes = await this.parts.storage.read(at)
    if (bytes?.[0] !== copyFormat) return undefined
    const reader = new ByteReader(bytes.subarray(1))
    const [name, cluster, created, revision] = [latin1(reader.blob()), reader.u32(), reader.uint(), reader.uint()]
    return { name, cluster, created, revision, isMissing: reader.u8() === 1, document: reader.blob() }
  }
}

/** Whether a version has all events of a stored document. */
export function isWithin(stored: Pick<StoredCopy, 'document'>, version: Version): boolean {
  return [...openCopy(stored).version()].every(([writer, count]) => count <= (version.get(writer) ?? 0))
}

function openCopy({ document }: Pick<StoredCopy, 'document'>): Doc {
  const doc = Doc.decode(document, { replica: 0 })
  doc.core.frozen = true
  return doc
}

/** The key itself may be as long as a name can be. */
function prefixOf(name: string): string {
  return `${allCopies}${checksum32(fromLatin1(name))}/`
}

/** Tabs with different copies never overwrite each other's. */
function storageNameOf(copy: StoredCopy): string {
  return `${prefixOf(copy.name)}${copy.created}/${checksum32(encodeCopy({ ...copy, cluster: 0, revision: 0 }))}`
}

function encodeCopy({ name, cluster, created, revision, isMissing, document }: StoredCopy): Uint8Array {
  const out = new ByteWriter(document.length + name.length + 32)
  out.u8(copyFormat)
  out.blob(fromLatin1(name))
  out.u32(cluster)
  out.uint(created)
  out.uint(revision)
  out.u8(Number(isMissing))
  out.blob(document)
  return out.take()
}
