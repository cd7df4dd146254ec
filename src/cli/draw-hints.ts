/** The CLI's messages and hints for a failed draw (random beacon), or a failed generation of its shared key. */
import type { NitroError } from '../../base/index.ts'

/** Returns a hint for an error of `nitrostate draw` where the default hint of its code would mislead. */
export function drawHint({ code, details }: NitroError, [first]: readonly string[]): string | undefined {
  if (first !== 'draw') return undefined
  if (details['name'] === 'drawMembers') return 'remove members, or draw in another cluster; old names still answer'
  if (code === 'LimitExceeded')
    return 'names are never deleted, so new ones need another cluster; old ones still answer'
  if (code === 'PermissionDenied' && details['reason'] === 'draws')
    return "give --operator-key; in a cluster without an operator, run this on several members' machines with --data-dir"
  return code === 'Unavailable' && details['reason'] === 'draws'
    ? 'see which members are down or hold no share with "nitrostate status --cluster"; retrying is safe'
    : undefined
}

/** The message for a cluster that has reached its limit of drawn names. */
export function drawMessage({ code, details }: NitroError): string | undefined {
  if (code !== 'LimitExceeded' || details['name'] !== 'drawNames') return undefined
  return `this cluster has drawn for ${Number(details['limit']).toLocaleString('en')} names, and takes no more`
}
