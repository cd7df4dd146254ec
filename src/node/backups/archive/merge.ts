/** Merges the base of a chain and its changes up to a target into an ordinary backup. It runs no command and no program. */
import {
  ByteWriter,
  NitroError,
  fromHex,
  isNitroError,
  latin1,
  messageOf,
  present,
  systemClock,
  systemRandom,
} from '../../../../base/index.ts'
import type { Clock, KvRecord, Random } from '../../../../base/index.ts'
import { Machine, StoredPrograms, configurationIn, metadataKey } from '../../../../execution/index.ts'
import {
  SnapshotCheck,
  SnapshotSender,
  encodeChunk,
  isEncrypted,
  publicKeysOf,
  saveBackup,
} from '../../../disk/index.ts'
import { revisionAbove } from '../../first-revision.ts'
import type { KnownRevision } from '../../first-revision.ts'
import { endOf } from '../changes-file.ts'
import type { Point } from '../changes-file.ts'
import { withReadProgress } from '../read-progress.ts'
import { Archive, invalid } from './archive.ts'
import type { ArchiveSource, StoredChain } from './archive.ts'
import { chooseChain, compareToTarget, pointText, wayOut } from './choice.ts'
import type { Target, UsableChain } from './choice.ts'
import { foundingsIn } from './founding.ts'
import { Overlay } from './overlay.ts'

export interface MergeOptions extends ArchiveSource, Target {
  /** The backup to write. With `keyFile`, it is encrypted to the keys in that file. */
  readonly out: string
  /** The chains of the archive that were not fetched into the folder. */
  readonly leftOut?: readonly StoredChain[] | undefined
  /** The records of foundings in the archive. Default: those in the folder. */
  readonly foundings?: readonly KnownRevision[] | undefined
  /** Only raises `minRevision`. */
  readonly clock?: Clock | undefined
  readonly random?: Random | undefined
  readonly signal?: AbortSignal | undefined
}

/** The point that was reached. */
export interface MergeResult extends Point {
  readonly clusterId: string
  readonly environment: string
  /** The least revision of a cluster that is restored from the file. */
  readonly minRevision: number
  /** What is wrong with files that the merge did not need, or with the times. */
  readonly warnings: readonly string[]
}

/** A point that is further before the wanted time is reported. */
const earlyMsMax = 60_000

export async function merge(options: MergeOptions): Promise<MergeResult> {
  const { out, keyFile, signal, atMs, clock = systemClock, random = systemRandom } = options
  if (atMs !== undefined && options.beforeRevision !== undefined)
    throw new NitroError('InvalidArgument', 'give a time or a revision, not both')
  const listing = await Archive.open(options)
  const chains = [...(await listing.chains('ends')), ...(options.leftOut ?? [])]
  const { chain, warnings } = chooseChain(chains, options)
  const { crypto } = listing
  // Verifying the result takes about as long as reading the base again.
  const paths = [chain, chain, ...chain.changes].map(({ name }) => listing.pathOf(name))
  const files = await withReadProgress(listing.files, paths, options.onProgress)
  const archive = await Archive.open({ ...options, files })
  const foundings = options.foundings ?? foundingsIn(await listing.files.list(options.folder))
  const ends = chains.flatMap(({ head }) => (head ? endOf(head) : []))
  const minRevision = revisionAbove([...foundings, ...ends], clock.wallMs())
  const scratchPath = `${out}.scratch`
  await listing.files.remove(scratchPath)
  const scratch = await listing.files.open(scratchPath, { create: true })
  try {
    const overlay = new Overlay(scratch, random)
    const point = await readChanges(archive, chain, options, overlay)
    if (atMs !== undefined && atMs - point.timeMs > earlyMsMax)
      warnings.push(`the point is ${pointText(point)}, because the cluster was idle after it or its clock jumped`)
    const encryptTo = keyFile === undefined ? undefined : await publicKeysOf(files, keyFile)
    async function* chunks(): AsyncIterable<Uint8Array> {
      for await (const chunk of mergedChunks(archive, chain, point, overlay)) {
        signal?.throwIfAborted()
        yield chunk
      }
      const writer = new ByteWriter(8)
      writer.u64(minRevision)
      yield encodeChunk(crypto, 'minRevision', 0, writer.view())
    }
    await saveBackup(files, out, chunks(), { encryptTo, crypto, signal, random }).catch((error: unknown) => {
      if (!isNitroError(error, 'SnapshotInvalid') && !isNitroError(error, 'StateDamaged')) throw error
      throw invalid(`${chain.name} and its changes give no valid state: ${messageOf(error)}`)
    })
    options.onProgress?.(1)
    return { ...point, clusterId: chain.head.clusterId, environment: chain.head.environment, minRevision, warnings }
  } finally {
    await scratch.close()
    await listing.files.remove(scratchPath)
  }
}

/** Stops before the first batch beyond the target, because wall time can step back. Returns the point before it. */
async function readChanges(
  archive: Archive,
  chain: UsableChain,
  options: MergeOptions,
  overlay: Overlay,
): Promise<Point> {
  let point = chain.head.base
  let previous = ''
  for (const file of chain.changes) {
    options.signal?.throwIfAborted()
    const read = await archive.read(file, previous).catch(messageOf)
    if (typeof read === 'string') {
      if (compareToTarget(point, options) === 0) break
      throw invalid(`${file.name}: ${read}. ${wayOut(point)}`)
    }
    const beyond = read.head.batches.findIndex((batch) => compareToTarget(batch.point, options) > 0)
    const taken = read.head.batches.slice(0, beyond < 0 ? undefined : beyond)
    const length = taken.reduce((sum, { bytes }) => sum + bytes, 0)
    await overlay.add(read.batches.subarray(0, length))
    point = taken.at(-1)?.point ?? point
    previous = read.hash
    if (beyond >= 0) break
  }
  return point
}

/** The chunks of the merged snapshot, and then the encrypted secret of the base. */
async function* mergedChunks(
  archive: Archive,
  chain: UsableChain,
  point: Point,
  overlay: Overlay,
): AsyncIterable<Uint8Array> {
  const { crypto } = archive
  const metadata = overlay.get(latin1(metadataKey))
  if (metadata === undefined) {
    yield* archive.chunksOf(chain.name)
    return
  }
  let secret: Uint8Array | undefined
  async function* base(): AsyncIterable<KvRecord> {
    const records: KvRecord[] = []
    const check = new SnapshotCheck(crypto, (key, value) => records.push([key, value]))
    for await (const chunk of archive.chunksOf(chain.name)) {
      if (check.isDone && isEncrypted(chunk)) secret = chunk
      else await check.accept(chunk)
      yield* records.splice(0)
    }
    check.finish()
  }
  const clusterId = present(fromHex(chain.head.clusterId), 'the cluster id')
  const head = { ...point, clusterId, configuration: configurationIn(metadata) }
  const view = { pages: () => loaded(overlay.over(base()), metadata), close: () => Promise.resolve() }
  const sender = new SnapshotSender({ crypto, head, view })
  try {
    yield* sender.stream()
  } finally {
    await sender.close()
  }
  if (secret !== undefined) yield secret
}

/** Passes the records through the machine's loader, which checks them against the hashes in the metadata. Throws `StateDamaged`. */
async function* loaded(records: AsyncIterable<KvRecord>, metadata: Uint8Array): AsyncIterable<readonly KvRecord[]> {
  const machine = new Machine({ readBlock: () => undefined })
  const programs = new StoredPrograms()
  programs.add(metadataKey, metadata)
  machine.load(metadataKey, metadata)
  for await (const record of records) {
    machine.load(...record)
    yield [record]
  }
  machine.finishLoad(programs.inCode.map(({ name }) => name))
}
