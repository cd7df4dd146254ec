/** Mutants (deliberate bugs) of how a restore separates the credentials of the copy from those of the original. */
import type { TestedMutant } from './mutant.ts'

const restore = 'execution/trust/restore.ts'
const file = 'test/node/trust/restored-credentials.test.ts'

export const restoredCredentials: readonly TestedMutant[] = [
  {
    name: 'restore-keeps-serial-number',
    why: 'an identity from after the backup still works after its user was revoked',
    patches: [{ file: restore, find: 'trust.serial = raised(trust.serial)', replace: 'raised(trust.serial)' }],
    tests: { file, only: 'identities from after the backup work until they are revoked' },
  },
  {
    name: 'restore-keeps-token-key',
    why: 'a token of a trial restore is root in the original',
    patches: [{ file: restore, find: 'auth.signingKey = portableSha256(', replace: 'portableSha256(' }],
    tests: { file, only: 'tokens pass only from the original to the copy' },
  },
]
