/**
 * Builds the result of `admin.watches()`. A node may have 100,000 watches, so a single pass selects the few that lag
 * the most.
 */
import { fromLatin1 } from '../../../base/index.ts'
import { documentNames } from '../../../execution/index.ts'
import type { WatchInfo, WatchList } from '../../api/index.ts'
import type { OpenWatch } from '../../replica/index.ts'

const listedMax = 200
/** Keys are truncated to this length, which keeps the response below 250 kB. */
const keyBytesMax = 512

/** At the same lag, a user's watch comes before one of reserved keys. */
function rankOf({ behind, spec: { start, end } }: OpenWatch): number {
  return 2 * behind + Number(!start.startsWith('\0') || documentNames(start, end) !== undefined)
}

export function watchList(watches: Iterable<OpenWatch>, listed = listedMax): WatchList {
  let worst: OpenWatch[] = []
  let count = 0
  let slow = 0
  let least = -1
  const cut = (): OpenWatch[] => worst.sort((one, other) => rankOf(other) - rankOf(one)).slice(0, listed)
  for (const watch of watches) {
    count++
    if (watch.isSlow) slow++
    if (rankOf(watch) <= least || worst.push(watch) < 2 * listed) continue
    worst = cut()
    least = Math.min(...worst.map(rankOf))
  }
  return { count, slow, watches: cut().map(infoOf) }
}

function infoOf({ outlet, caller, spec, behind, isSlow }: OpenWatch): WatchInfo {
  const names = documentNames(spec.start, spec.end)
  const [start, end = ''] = names ?? [spec.start, spec.end]
  return {
    client: outlet.client?.name ?? '',
    address: outlet.client?.address ?? '',
    user: caller === 'owner' ? '' : caller.user,
    of: names === undefined ? 'keys' : 'documents',
    start: fromLatin1(start.slice(0, keyBytesMax)),
    end: fromLatin1(end.slice(0, keyBytesMax)),
    behind,
    slow: isSlow,
  }
}
