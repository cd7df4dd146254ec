/**
 * The model of access: which change ends which credentials and rights. It follows the manual, and shares no code with
 * the product. A simulated user gets all credentials and rights first and never regains one, so a change that is
 * repeated or applied late cannot make the model wrong.
 */
export type CredentialKind = 'password' | 'token' | 'certificate' | 'no login'

/** What a request needs: nothing, any valid login, the permission for the user's key, or the role root. */
export type Need = 'nobody' | 'user' | 'key' | 'root'

const effects = {
  'authentication enabled': ['no login', 'token'],
  'password changed': ['password', 'token'],
  'user deleted': ['password', 'token', 'certificate'],
  'user revoked': ['token', 'certificate'],
  'device revoked': ['token', 'certificate'],
  // A user has only one role.
  'role revoked': ['key', 'root'],
  'role deleted': ['key'],
  'permission revoked': ['key'],
  'user added without root': ['root'],
  'token expired': ['token'],
  'token issued by a copy': ['token'],
} as const satisfies Record<string, readonly (CredentialKind | Need)[]>

export type EndingKind = keyof typeof effects

export const endingKinds = Object.keys(effects) as readonly EndingKind[]

/** An acknowledged change that ends a credential or a right. */
export interface Ending {
  readonly kind: EndingKind
  /** A state with this revision includes the change. It is infinite until a later write has been acknowledged. */
  revision: number
}

/** The requests that the asked member decides by its own state, because they must work without a majority. */
export const decidedByMember: ReadonlySet<string> = new Set([
  'committed read',
  'watch',
  'login',
  'status',
  'members',
  'card',
  'hash',
  'watches',
  'snapshot',
  'chooseState',
  'skipCall',
  'auth.who',
  'auth.allows',
  'auth.namespaceKey',
  'trust.status',
  'trust.invites',
])

/** The first of a user's endings that forbids a request; undefined if the request may succeed. */
export function forbiddenBy(endings: readonly Ending[], credential: CredentialKind, need: Need): Ending | undefined {
  if (need === 'nobody') return undefined
  return endings.find(({ kind }) => effects[kind].some((ended) => ended === credential || ended === need))
}
