/**
 * Computes which member of a `sync.assign` group owns which item. The result depends only on the members and the items,
 * so all members agree on it.
 *
 * This is rendezvous hashing with bounded loads: each item goes to the member with the highest weight for it among
 * those with spare capacity. Loads differ by at most one (8 items over 3 members gives 3, 3 and 2), and most items stay
 * in place when a member joins or leaves.
 */

/** The items of each member. Members are distinct numbers. */
export function sharesOf(members: readonly number[], items: readonly string[]): Map<number, Set<string>> {
  const shares = new Map(members.map((member) => [member, new Set<string>()]))
  const all = [...new Set(items)].sort()
  // `extra` members may own `base + 1` items; all other members own `base` items.
  const base = Math.floor(all.length / Math.max(1, members.length))
  let extra = all.length - base * members.length
  for (const item of all) {
    let best: number | undefined
    let bestWeight = -1
    for (const [member, share] of shares) {
      const room = base + (extra > 0 ? 1 : 0)
      if (share.size >= room) continue
      const weight = weightOf(member, item)
      if (weight > bestWeight || (weight === bestWeight && member < (best ?? Infinity))) {
        best = member
        bestWeight = weight
      }
    }
    if (best === undefined) continue
    const share = shares.get(best) as Set<string>
    share.add(item)
    if (share.size === base + 1) extra--
  }
  return shares
}

/** The weight of an item for a member: FNV-1a over both, and then a mixing step that spreads the bits. */
function weightOf(member: number, item: string): number {
  let hash = 0x811c9dc5
  const text = `${member} ${item}`
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}
