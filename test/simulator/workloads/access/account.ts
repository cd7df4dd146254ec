/** A simulated user with its credentials, and the changes that have ended them. */
import type { IdentityContent } from '../../../../src/client/index.ts'
import type { CredentialKind, Ending } from '../../checkers/access/model.ts'

export interface Account {
  readonly user: string
  /** The user's only role: root, or one that may read and write the user's key. */
  readonly role: string
  readonly password?: string | undefined
  readonly token?: string | undefined
  readonly certificate?: IdentityContent | undefined
  readonly endings: Ending[]
}

/** The key that a user works on. Its value is the number of the user's endings when the write began. */
export const keyOf = ({ user }: Account): string => `access/${user}`

export function credentialsOf(account: Account): readonly CredentialKind[] {
  const kinds = (['password', 'token', 'certificate'] as const).filter((kind) => account[kind] !== undefined)
  return kinds.length === 0 ? ['no login'] : kinds
}
