/**
 * Fetches only what the newest point needs, from an archive whose names are known. File 0 of every chain comes first, and gives the
 * order and the ancestry. The merge then judges the latest chains as it would judge the whole archive.
 */
import type { ChangesHead } from '../changes-file.ts'
import { parseNames } from '../names.ts'
import type { BackupName } from '../names.ts'
import type { Archive } from './archive.ts'

export interface RemoteArchive {
  /** A year has millions of names, so they come in pages. It is called twice. */
  readonly pages: () => AsyncIterable<readonly string[]> | Iterable<readonly string[]>
  /** Copies these files into the folder of the archive. */
  readonly fetch: (names: readonly string[]) => Promise<void>
}

/** A chain, or a backup without changes. */
interface Listed {
  readonly key: string
  readonly timeMs: number
  first?: BackupName
  hasChanges?: boolean
}

type Described = Listed & { readonly head: ChangesHead }

/** A chain goes on until the next one is shipped, so the last but one may reach furthest. */
const latestCount = 2

/** Returns the files 0 that stay without their chains, because they link the clusters. */
export async function fetchLatest(remote: RemoteArchive, archive: Archive, signal: AbortSignal): Promise<string[]> {
  const listed = await chainsIn(remote)
  await remote.fetch(listed.flatMap(({ first }) => first?.name ?? []))
  const described: Described[] = []
  const unknown: Listed[] = []
  for (const one of listed) {
    signal.throwIfAborted()
    const read = one.first && (await archive.read(one.first).catch(() => undefined))
    if (read === undefined) unknown.push(one)
    else described.push({ ...one, head: read.head })
  }
  described.sort((a, b) => b.head.base.revision - a.head.base.revision || b.head.base.index - a.head.base.index)
  const sinceMs = described.find(({ hasChanges }) => hasChanges)?.timeMs ?? -Infinity
  const mayBeNewer = unknown.filter(({ timeMs }) => !(timeMs < sinceMs))
  const chosen = new Set([...latestOf(described), ...mayBeNewer].map(({ key }) => key))
  const names: string[] = []
  for await (const file of filesIn(remote)) if (chosen.has(keyOf(file)) && file.number !== 0) names.push(file.name)
  await remote.fetch(names)
  const links = new Set(new Map(described.toReversed().map(({ head, key }) => [head.clusterId, key])).values())
  const left: string[] = []
  for (const { key, first } of listed) {
    if (first === undefined || chosen.has(key)) continue
    if (links.has(key)) left.push(first.name)
    else await archive.files.remove(archive.pathOf(first.name))
  }
  return left
}

/** The latest chains of the clusters without a successor, of their parents, and of those that went on. `all` has the newest first. */
function latestOf(all: readonly Described[]): Described[] {
  const origins = new Map(all.flatMap(({ head: { origin } }) => (origin ? [[origin.clusterId, origin.index]] : [])))
  const wanted = new Set(
    all
      .filter(({ head }) => head.base.index > (origins.get(head.clusterId) ?? -1))
      .flatMap(({ head }) => [head.clusterId, head.origin?.clusterId]),
  )
  const counts = new Map<string, number>()
  return all.filter(({ head: { clusterId }, hasChanges }) => {
    const count = counts.get(clusterId) ?? 0
    if (hasChanges === true) counts.set(clusterId, count + 1)
    return wanted.has(clusterId) && count < latestCount
  })
}

async function chainsIn(remote: RemoteArchive): Promise<Listed[]> {
  const chains = new Map<string, Listed>()
  for await (const file of filesIn(remote)) {
    const key = keyOf(file)
    const chain = chains.get(key) ?? { key, timeMs: file.timeMs }
    if (file.number === 0) chain.first ??= file
    else if (file.number !== undefined) chain.hasChanges = true
    chains.set(key, chain)
  }
  return [...chains.values()]
}

async function* filesIn(remote: RemoteArchive): AsyncIterable<BackupName> {
  for await (const page of remote.pages()) yield* parseNames(page).filter(({ isPartial }) => !isPartial)
}

function keyOf({ chain, name }: BackupName): string {
  return chain ?? name
}
