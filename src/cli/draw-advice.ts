/** What the command line says when a draw, or a dealing of its key, has failed. */
import type { NitroError } from '../../base/index.ts'

const missingPackage = 'the package @noble/curves is not installed'
const unfitPackage = 'the package @noble/curves is not 2.'
/** The members are other processes, so nothing here knows how they were installed. */
const install =
  'on these members, run "npm install @noble/curves@2" in the project where you type npx, ' +
  'or "npm install -g @noble/curves@2" after a global install; no restart is needed'

const keepOlder = '. If your own code needs 1.x, give that another name: "npm install curves1@npm:@noble/curves@1"'

/** What to install, if a text says that members lack the package or have a version that does not fit. */
export function installHint(text: string): string | undefined {
  if (text.includes(unfitPackage)) return install + keepOlder
  return text.includes(missingPackage) ? install : undefined
}

/** The hint for an error that has to do with draws, where that of its code would mislead. */
export function drawHint({ code, details, message }: NitroError, [first]: readonly string[]): string | undefined {
  const mayLack = first === 'draw' ? code === 'Unavailable' : details['reason'] === 'draws'
  const toInstall = mayLack ? installHint(message) : undefined
  if (toInstall !== undefined) return toInstall
  if (first !== 'draw') return undefined
  if (code === 'LimitExceeded')
    return 'names are never deleted, so new ones need another cluster; old ones still answer'
  if (code === 'ProtocolMismatch') return 'draws need a cluster that runs Raft; see "nitrostate server --help"'
  const isWaiting =
    code === 'Unavailable' && /^(?:a draw needs|the key of draws|no new key|the cluster did not)/.test(message)
  return isWaiting && !message.includes('--new-key')
    ? 'see who is away or holds no share with "nitrostate status --cluster"; to ask again is safe'
    : undefined
}

/** Words for refusals of which a node's answer has code and details only. */
export function drawMessage({ code, details }: NitroError): string | undefined {
  if (code === 'ProtocolMismatch' && details['program'] === 'draws') return 'a cluster that runs BFT has no draws'
  if (code !== 'LimitExceeded' || details['name'] !== 'drawNames') return undefined
  return `this cluster has drawn for ${Number(details['limit']).toLocaleString('en')} names, and takes no more`
}
