/** Finds the chains in a folder. Names group and order the files; every restorable point comes from their contents. */
import { NitroError, concatBytes, hex, isNitroError, messageOf } from '../../../../base/index.ts'
import type { Crypto, Files } from '../../../../base/index.ts'
import { SnapshotReceiver, keysIn, nodeCrypto, nodeFiles, openBackup, verifyBackup } from '../../../disk/index.ts'
import type { DecryptionKeys, SnapshotHead } from '../../../disk/index.ts'
import { decodeChanges, endOf } from '../changes-file.ts'
import type { ChangesHead, Point } from '../changes-file.ts'
import { changesEnding, parseNames } from '../names.ts'
import type { BackupName } from '../names.ts'
import { chainKey, withFile } from './outline.ts'
import type { Outline } from './outline.ts'

export interface ArchiveSource {
  readonly folder: string
  /** The file with the private key of an encrypted archive. */
  readonly keyFile?: string | undefined
  /** Gets the share of the work that is done, from 0 to 1. */
  readonly onProgress?: ((share: number) => void) | undefined
  readonly files?: Files | undefined
  readonly crypto?: Crypto | undefined
}

/** The files of one chain, or a backup without changes. */
export interface StoredChain extends Outline {
  /** The head of its last readable file of changes. */
  readonly head: ChangesHead | undefined
  /** The files of changes up to `end`. */
  readonly changes: readonly BackupName[]
  /** The last point that a merge can reach. */
  readonly end: Point | undefined
  /** Whether only its last file is cut or damaged, as after an interrupted upload. */
  readonly hasCutEnd: boolean
  /** What is wrong with it. */
  readonly problems: readonly string[]
}

/** `ends` reads only the start of each base and the last files of each chain. */
type Depth = 'all' | 'ends'

export class Archive {
  readonly files: Files
  readonly crypto: Crypto
  private readonly source: ArchiveSource
  private readonly keys: DecryptionKeys | undefined

  private constructor(source: ArchiveSource, keys: DecryptionKeys | undefined) {
    this.source = source
    this.files = source.files ?? nodeFiles
    this.crypto = source.crypto ?? nodeCrypto
    this.keys = keys
  }

  static async open(source: ArchiveSource): Promise<Archive> {
    return new Archive(source, await keysIn(source.files ?? nodeFiles, source.keyFile))
  }

  pathOf(name: string): string {
    return `${this.source.folder}/${name}`
  }

  async *chunksOf(name: string): AsyncIterable<Uint8Array> {
    yield* (await openBackup(this.files, this.pathOf(name), this.keys)).chunks
  }

  /** Reads and verifies a file of changes. `previous` is the hash of the file that it must follow. */
  async read(file: BackupName, previous?: string): Promise<{ head: ChangesHead; hash: string; batches: Uint8Array }> {
    const pieces: Uint8Array[] = []
    const { head, hash } = await decodeChanges(this.crypto, this.chunksOf(file.name), (piece) => pieces.push(piece))
    const ending = changesEnding(head.number, endOf(head).index, head.origin)
    if (head.chain !== file.chain || !file.name.includes(ending)) throw invalid('it is another file than its name says')
    if (previous !== undefined && head.previous !== previous) throw invalid('it does not follow the file before it')
    return { head, hash, batches: concatBytes(pieces) }
  }

  async chains(depth: Depth): Promise<readonly StoredChain[]> {
    const names = parseNames(await this.files.list(this.source.folder)).filter(({ isPartial }) => !isPartial)
    const groups = new Map<string, Map<number | undefined, BackupName>>()
    for (const file of names) {
      const key = chainKey(file)
      const group = groups.get(key) ?? new Map<number | undefined, BackupName>()
      // A file that was decrypted by hand may lie beside its original.
      if (!group.has(file.number)) groups.set(key, group.set(file.number, file))
    }
    const chains: StoredChain[] = []
    for (const group of groups.values()) {
      chains.push(await this.chainOf([...group.values()], depth))
      if (depth === 'all') this.source.onProgress?.(chains.length / groups.size)
    }
    return chains
  }

  /** The files are in the order of their names, so the base comes first. */
  async chainOf(files: readonly BackupName[], depth: Depth): Promise<StoredChain> {
    const { name, cluster, number } = files[0] as BackupName
    const outline = files.reduce<Outline | undefined>(withFile, undefined) as Outline
    const problems = number === undefined ? [] : [`the backup that ${name} follows is missing`]
    const base = number === undefined ? await this.baseOf(name, depth).catch(noteIn(problems, name)) : undefined
    const changes = files.filter((file) => file.number !== undefined)
    const { usable, head } = await this.lastHeads(changes, depth, problems)
    const fits = base !== undefined && hex(base.clusterId) === head?.clusterId && base.index === head.base.index
    if (base && head && !fits) problems.push(`${name} is not the backup that its changes follow`)
    // The next file is shipped only after the base, so only such a base can be incomplete.
    const endsWithBase = number === undefined && changes.at(-1)?.number === 0
    const hasCutBase = endsWithBase && (await isDamaged(this.baseOf(name, 'all')))
    if (hasCutBase) problems.push(`${name} is cut or damaged`)
    const unread = usable && changes.length === usable.number + 2 ? changes.at(-1) : undefined
    const isNext = unread !== undefined && unread.number === changes.length - 1
    return {
      ...outline,
      cluster: (head?.clusterId ?? (base ? hex(base.clusterId) : cluster)).slice(0, cluster.length),
      head,
      changes: changes.slice(0, (usable?.number ?? -1) + 1),
      end: fits ? usable && endOf(usable) : undefined,
      knownIndex: outline.knownIndex ?? base?.index,
      hasCutEnd: isNext && (await isDamaged(decodeChanges(this.crypto, this.chunksOf(unread.name)))),
      isAbandoned: hasCutBase || outline.isAbandoned,
      problems: [...new Set(problems)],
    }
  }

  /** The heads of the last file before a gap or damage, and of the last readable file. */
  private async lastHeads(
    changes: readonly BackupName[],
    depth: Depth,
    problems: string[],
  ): Promise<Record<'usable' | 'head', ChangesHead | undefined>> {
    const lastOf = async (files: readonly BackupName[]): Promise<ChangesHead | undefined> => {
      for (const file of files.toReversed()) {
        const read = await this.read(file).catch(noteIn(problems, file.name))
        if (read !== undefined) return read.head
      }
      return undefined
    }
    let count = 0
    let previous: string | undefined = ''
    for (const file of changes) {
      if (file.number !== count) problems.push(`file ${count} is missing before ${file.name}`)
      else if (depth === 'all') previous = (await this.read(file, previous).catch(noteIn(problems, file.name)))?.hash
      if (file.number !== count || previous === undefined) break
      count++
    }
    const usable = await lastOf(changes.slice(0, count))
    return { usable, head: (await lastOf(changes.slice(count))) ?? usable }
  }

  private async baseOf(name: string, depth: Depth): Promise<Pick<SnapshotHead, 'clusterId' | 'index'>> {
    if (depth === 'all') return verifyBackup(this.files, this.pathOf(name), this.source)
    const receiver = new SnapshotReceiver(this.crypto, { records: () => undefined })
    for await (const chunk of this.chunksOf(name)) {
      await receiver.accept(chunk)
      if (receiver.head !== undefined) return receiver.head
    }
    throw invalid('it is cut')
  }
}

export function invalid(message: string): NitroError {
  return new NitroError('SnapshotInvalid', message)
}

/** A wrong key, a later format and an error of the disk are no damage. */
function isDamaged(reading: Promise<unknown>): Promise<boolean> {
  return reading.then(
    () => false,
    (error: unknown) => isNitroError(error, 'SnapshotInvalid'),
  )
}

function noteIn(problems: string[], name: string): (error: unknown) => undefined {
  return (error) => void problems.push(`${name}: ${messageOf(error)}`)
}
