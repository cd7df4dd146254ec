/**
 * Finds the apps in a backup that have secret settings, which only the cluster secret can decrypt. The platform writes them, in the format
 * of `src/platform/service/settings/record.ts`.
 */
import { NitroError, decodeValue, isNitroError, keyTags, text } from '../../../base/index.ts'
import { storedChanges } from '../../../execution/index.ts'

const settingsKey = new RegExp(`^${keyTags.product}([^/]+)/settings/(.+)/now$`)
const namesMax = 5

export class AppSecrets {
  /** The latest change of each app's settings, by `NAMESPACE/NAME`. */
  private readonly latest = new Map<string, { readonly modRevision: number; readonly hasSecret: boolean }>()

  /** Takes any record of the backup. */
  add(recordKey: Uint8Array, record: Uint8Array): void {
    for (const { key, value, modRevision } of storedChanges(recordKey, record)) {
      const app =
        key[0] === 0
          ? settingsKey
              .exec(text(key.subarray(1)))
              ?.slice(1)
              .join('/')
          : undefined
      if (app === undefined || modRevision < (this.latest.get(app)?.modRevision ?? 0)) continue
      this.latest.set(app, { modRevision, hasSecret: value !== undefined && hasSecret(value) })
    }
  }

  /** Throws `InvalidArgument` if there are secrets. `holdsSecret`: the backup has the cluster secret, still encrypted. */
  checkNone(holdsSecret: boolean): void {
    const apps = [...this.latest].flatMap(([app, { hasSecret }]) => (hasSecret ? app : [])).sort()
    if (apps.length === 0) return
    const names = apps.slice(0, namesMax).join(', ') + (apps.length > namesMax ? ' and other apps' : '')
    const keep = holdsSecret ? "--key-file and the backup's key" : '--keys and the data directory of an old member'
    const advice = `restore by hand with ${keep}, or add --lose-secrets (loseSecrets) and set them again`
    throw new NitroError('InvalidArgument', `without the cluster secret, the secrets of ${names} are lost: ${advice}`)
  }
}

function hasSecret(settings: Uint8Array): boolean {
  try {
    const leaves = (decodeValue(settings) as readonly [number, { leaves?: unknown } | null] | null)?.[1]?.leaves
    return Array.isArray(leaves) && leaves.some((leaf: { sealed?: unknown } | null) => leaf?.sealed !== undefined)
  } catch (error) {
    // Root can write anything there, and no app reads such a value.
    if (isNitroError(error)) return false
    throw error
  }
}
