/** The CLI's messages and hints for a failed draw (random beacon), or a failed generation of its shared key. */
import type { NitroError } from '../../base/index.ts'

/** Only members of release 0.2.0 report these two reasons. It did not install the package by itself. */
const missingPackage = 'the package @noble/curves is not installed'
const unfitPackage = 'the package @noble/curves is not 2.'
/** Covers both local and global installs, because the CLI cannot know how the members were installed. */
const install =
  'on these members, run "npm install @noble/curves@2" in the project where you type npx, ' +
  'or "npm install -g @noble/curves@2" after a global install; no restart is needed'

const keepOlder = '. If your own code needs 1.x, give that another name: "npm install curves1@npm:@noble/curves@1"'

/** Returns the install hint for a member's `unable` reason. The log stores these reasons, so their wording is fixed. */
export function installHint(unable: string): string | undefined {
  if (unable.startsWith(unfitPackage)) return install + keepOlder
  return unable === missingPackage ? install : undefined
}

/** Returns the install hint if the error reports members that lack the package for computing draws. */
export function packageHint({ details: { unable } }: NitroError): string | undefined {
  if (!Array.isArray(unable)) return undefined
  return unable.map((reason) => installHint(String(reason))).find((hint) => hint !== undefined)
}

/** Returns a hint for an error of `nitrostate draw` where the default hint of its code would mislead. */
export function drawHint({ code, details }: NitroError, [first]: readonly string[]): string | undefined {
  if (first !== 'draw') return undefined
  if (details['name'] === 'drawMembers') return 'remove members, or draw in another cluster; old names still answer'
  if (code === 'LimitExceeded')
    return 'names are never deleted, so new ones need another cluster; old ones still answer'
  if (code === 'ProtocolMismatch') return 'draws on BFT need a newer release on all members'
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
