/**
 * Packs the cluster of a record and the time of its last rewriting into one number. The format has no room for another
 * field: all further bytes are documents.
 *
 *   stamp   the time in milliseconds, or 2^52 + cluster * 2^20 + the time in seconds modulo 2^20
 */
const withCluster = 2 ** 52
const period = 2 ** 20

export function stampOf(cluster: number, rewrittenAt: number): number {
  return cluster === 0 ? rewrittenAt : withCluster + cluster * period + (Math.ceil(rewrittenAt / 1_000) % period)
}

/** The time is taken to be the latest one that fits. */
export function readStamp(stamp: number, nowMs: number): { readonly cluster: number; readonly rewrittenAt: number } {
  if (stamp < withCluster) return { cluster: 0, rewrittenAt: stamp }
  const now = Math.ceil(nowMs / 1_000)
  const age = (now + period - (stamp % period)) % period
  return { cluster: Math.floor((stamp - withCluster) / period), rewrittenAt: Math.max(0, now - age) * 1_000 }
}
