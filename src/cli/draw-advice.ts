/** What the command line says when a draw, or a dealing of its key, has failed. */
import type { NitroError } from '../../base/index.ts'

const missingPackage = 'the package @noble/curves is not installed'
const unfitPackage = 'the package @noble/curves is not 2.'
/** The members are other processes, so nothing here knows how they were installed. */
const install =
  'on these members, run "npm install @noble/curves@2" in the project where you type npx, ' +
  'or "npm install -g @noble/curves@2" after a global install; no restart is needed'

const keepOlder = '. If your own code needs 1.x, give that another name: "npm install curves1@npm:@noble/curves@1"'

/** What to install for a member that gives this reason as `unable`. The log stores these reasons, so their wording is fixed. */
export function installHint(unable: string): string | undefined {
  if (unable.startsWith(unfitPackage)) return install + keepOlder
  return unable === missingPackage ? install : undefined
}

/** What to install, if an error lists members' reasons for which they cannot compute draws. */
export function packageHint({ details: { unable } }: NitroError): string | undefined {
  if (!Array.isArray(unable)) return undefined
  return unable.map((reason) => installHint(String(reason))).find((hint) => hint !== undefined)
}

/** The hint for an error of the command `draw`, where that of its code would mislead. */
export function drawHint({ code, details }: NitroError, [first]: readonly string[]): string | undefined {
  if (first !== 'draw') return undefined
  if (code === 'LimitExceeded')
    return 'names are never deleted, so new ones need another cluster; old ones still answer'
  if (code === 'ProtocolMismatch') return 'draws need a cluster that runs Raft; see "nitrostate server --help"'
  return code === 'Unavailable' && details['reason'] === 'draws'
    ? 'see who is away or holds no share with "nitrostate status --cluster"; to ask again is safe'
    : undefined
}

/** The message for a cluster that takes no more names. */
export function drawMessage({ code, details }: NitroError): string | undefined {
  if (code !== 'LimitExceeded' || details['name'] !== 'drawNames') return undefined
  return `this cluster has drawn for ${Number(details['limit']).toLocaleString('en')} names, and takes no more`
}
