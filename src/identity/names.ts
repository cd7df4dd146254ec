/**
 * Builds and parses the SPIFFE URIs that name certificate holders, such as `spiffe://TRUST/user/shop/billing`. TRUST is
 * the fingerprint of the authority's key rather than the cluster id, so it survives a restore; a rotation keeps it. The
 * user name is everything after `/user/`.
 */
import { createHash } from 'node:crypto'

const scheme = 'spiffe://'
const idDigits = 32
/** The longest common name (RFC 5280, appendix A.1). */
const commonNameMax = 64

/** Returns the fingerprint of a DER public key: 32 hexadecimal digits. */
export function keyId(publicKey: Uint8Array): string {
  return createHash('sha256').update(publicKey).digest('hex').slice(0, idDigits)
}

/** `holder` is `user/NAME` or `member/NAME`. Names may have any characters; the URI has only plain ones. */
export function uriOf(trust: string, holder: string): string {
  return `${scheme}${trust}/${holder.split('/').map(encoded).join('/')}`
}

/** Only letters, digits, `-`, `.`, `_`, `~` and `%` are left: tools put names with other characters in quotes. */
function encoded(part: string): string {
  return encodeURIComponent(part).replaceAll(/[!'()*]/g, (one) => `%${one.charCodeAt(0).toString(16)}`)
}

/** The inverse of {@link uriOf}; undefined for any other text. */
export function holderOf(uri: string): { readonly trust: string; readonly holder: string } | undefined {
  const [, trust, path] = /^spiffe:\/\/([0-9a-f]{32})\/((?:user|member|successor)\/.+)$/.exec(uri) ?? []
  if (trust === undefined || path === undefined) return undefined
  try {
    return { trust, holder: path.split('/').map(decodeURIComponent).join('/') }
  } catch {
    return undefined
  }
}

/** The holder as people and etcd see it, in the common name. */
export function subjectOf(holder: string): string {
  return holder.slice(holder.indexOf('/') + 1).slice(0, commonNameMax)
}
