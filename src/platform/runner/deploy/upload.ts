/**
 * Uploads source archives into the cluster at a pace that does not overload the leader, and deletes archives that no
 * release references.
 *
 * An upload first writes a claim key on a lease, and the release is written only if that claim still exists. A source
 * is deleted only if it has no claim and no release has been written since the releases were read. So a release never
 * references a deleted source, and the remains of an interrupted upload are deleted by the next one.
 */
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { Condition, Store } from '../../../api/index.ts'
import { del, key, keys } from '../../../store/index.ts'
import { pause } from '../../../waiting/index.ts'
import { allReleasesPrefix, claimsPrefix, pieceKey, sourcePrefix, sourcesPrefix } from '../state/keys.ts'
import { readRelease } from '../state/values.ts'
import type { DeployPorts, UploadPorts } from './ports.ts'
import { valueOf } from './reading.ts'
import { sizeText } from './sizes.ts'

/** A folder as one compressed archive. */
export interface SourceArchive {
  readonly bytes: Uint8Array
  /** SHA-256 of the bytes, in hex. */
  readonly hash: string
}

export interface UploadOptions {
  readonly pieceBytes?: number | undefined
  /** Reports the number of bytes uploaded so far. */
  readonly sent?: ((bytes: number) => void) | undefined
}

/** Protects a source from deletion until a release references it. */
export interface Claim {
  /** The condition for the transaction that writes the release. */
  readonly holds: Condition
  /** Throws `LeaseLost` if the claim has expired. */
  check(): Promise<void>
  close(): Promise<void>
}

const pacing = { pieceBytes: 64 << 10, lateMsMax: 50, askEveryMs: 100, patienceMs: 60_000 } as const
const claimTtlMs = 60_000

/** Writes the missing pieces, one at a time. Throws `Overloaded` if the leader's event loop lags for a minute. */
export async function upload(
  ports: UploadPorts,
  namespace: string,
  { bytes, hash }: SourceArchive,
  { pieceBytes = pacing.pieceBytes, sent }: UploadOptions = {},
): Promise<Claim> {
  const { client, signal } = ports
  const session = await client.session({ ttlMs: claimTtlMs })
  const close = async (): Promise<void> => session[Symbol.asyncDispose]()
  let at = 0
  try {
    const claim = claimsPrefix(namespace, hash) + session.lease
    await client.store.put(claim, '', { lease: session.lease, signal })
    const there = await client.store.range({ prefix: sourcePrefix(namespace, hash), keysOnly: true, signal })
    const present = new Set(there.entries.map((entry) => entry.keyText()))
    for (; at < bytes.length; at += pieceBytes) {
      const piece = pieceKey(namespace, hash, at / pieceBytes)
      if (!present.has(piece)) {
        if (at > 0) await waitForLowLag(ports)
        await client.store.put(piece, bytes.subarray(at, at + pieceBytes), { signal })
      }
      sent?.(Math.min(bytes.length, at + pieceBytes))
    }
    const check = async (): Promise<void> => {
      if ((await client.store.get(claim, { signal })) !== undefined) return
      throw new NitroError('LeaseLost', 'the upload was cut off from the cluster for too long: run it again')
    }
    return { holds: key(claim).exists(), check, close }
  } catch (error) {
    await close()
    throw forWholeArchive(error, bytes.length, at)
  }
}

/** Restates the quota's refusal of one piece with the sizes of the whole archive. Returns other errors as they are. */
function forWholeArchive(error: unknown, needed: number, sentBytes: number): unknown {
  if (!isNitroError(error, 'NoSpace') || error.details['resource'] !== 'quotaBytes') return error
  const limit = Number(error.details['limit'])
  const used = Number(error.details['used']) - sentBytes
  const cause = `the code (${sizeText(needed)} and its keys) does not fit into the quota of ${limit} bytes (${used} in use)`
  const message = `${cause}: delete data, or raise it with "nitrostate config cluster set quota-bytes"`
  return new NitroError('NoSpace', message, { details: { ...error.details, used, needed } })
}

/**
 * Waits until the connected node's event loop lag is low. Clients move to the leader, so that node is the leader unless
 * a proxy is in between.
 */
async function waitForLowLag({ client, clock, scheduler, signal }: DeployPorts): Promise<void> {
  const endMs = clock.monotonicMs() + pacing.patienceMs
  for (;;) {
    const { lateMs, name } = await client.admin.status({ signal })
    if (lateMs < pacing.lateMsMax) return
    if (clock.monotonicMs() >= endMs) {
      const message = `the event loop of ${name} has lagged for a minute, last by ${Math.round(lateMs)} ms, so the upload could cost an election`
      throw new NitroError('Overloaded', message)
    }
    await pause(scheduler, pacing.askEveryMs)
  }
}

/** Yields the pieces of a source in order, with one in memory at a time. The caller must verify the hash. */
export async function* piecesOf(
  store: Store,
  namespace: string,
  hash: string,
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array> {
  for (let number = 0; ; number++) {
    const piece = await store.get(pieceKey(namespace, hash, number), { signal })
    if (piece === undefined) return
    yield piece.value
  }
}

/**
 * Deletes the sources of a namespace that no release references and no upload claims. After a conflict, a source is
 * left for the next call.
 */
export async function deleteUnusedSources(store: Store, namespace: string): Promise<void> {
  const releases = { prefix: allReleasesPrefix(namespace) }
  const { revision } = await store.range({ ...releases, countOnly: true })
  const prefix = sourcesPrefix(namespace)
  const unnamed = new Set<string>()
  for await (const piece of store.entries({ prefix, keysOnly: true, revision, continueIfCompacted: true })) {
    unnamed.add(piece.keyText().slice(prefix.length).split('/', 1).join(''))
  }
  for await (const entry of store.entries({ ...releases, revision, continueIfCompacted: true })) {
    const source = valueOf(readRelease, entry)?.source
    if (source !== undefined && 'folder' in source) unnamed.delete(source.folder)
  }
  for (const hash of unnamed) {
    await store
      .txn()
      .if(keys(releases).mod.lt(revision + 1), keys({ prefix: claimsPrefix(namespace, hash) }).missing())
      .then(del({ prefix: sourcePrefix(namespace, hash) }))
      .commit()
  }
}
