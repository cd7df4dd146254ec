/** Mutants (deliberate bugs) of member keys, permissions and encryption. */
import type { Mutant } from './mutant.ts'

/** Broken trust. */
export const trust: readonly Mutant[] = [
  {
    name: 'second-key-accepted',
    why: 'a member whose keys were lost makes others, and the cluster takes it for the same member',
    climate: 'files',
    patches: [
      {
        file: 'src/replica/data/data-directory.ts',
        find: '  if (members.length > 1) keys.check(name, self?.keys)',
        replace: '  if (members.length < 1) keys.check(name, self?.keys)',
      },
      {
        file: 'src/replica/members/membership.ts',
        find: 'return hasOtherKeys ? identityLost(name) : undefined',
        replace: "return hasOtherKeys && name === '' ? identityLost(name) : undefined",
      },
      {
        file: 'src/replica/members/membership.ts',
        find: '    if (!isDue || !isClaimed(member)) continue\n',
        replace: '    if ((!isDue && members.length < 1) || !isClaimed(member)) continue\n',
      },
    ],
    breaks: ['first keys count'],
  },
  {
    name: 'all-keys-cover-the-product',
    why: 'a permission for all keys counts behind \\0n, so who may write everything of the users may write what belongs to the product',
    climate: 'users',
    patches: [
      {
        file: 'execution/format/permission.ts',
        find: 'permissions.filter(({ key }) => isProductKey(key))',
        replace: "permissions.filter(({ key }) => key !== '' || isProductKey(key))",
      },
    ],
    breaks: ['permissions hold'],
  },
  {
    name: 'proof-without-exporter',
    why: 'a member signs who it is, but not on which connection: whoever stands between two members passes the proofs on',
    climate: 'strangers',
    patches: [
      {
        file: 'net/session/proof.ts',
        find: '  writer.blob(security?.binding ?? emptyBytes)\n',
        replace: '  writer.blob(security === undefined ? emptyBytes : emptyBytes)\n',
      },
    ],
    breaks: ['members prove themselves'],
  },
  {
    name: 'plain-after-required',
    why: 'a member that was started with --tls both goes on taking plain text after the log has ended it',
    climate: 'moving',
    patches: [
      {
        file: 'src/node/trust/encryption.ts',
        find: "return 'never'\n    if (this.mode === 'both' || ",
        replace: "return this.mode === 'both' ? 'also' : 'never'\n    if (this.mode === 'both' || ",
      },
    ],
    breaks: ['no plain text once encryption is required'],
  },
  {
    name: 'no-date-check-on-resumption',
    why: 'a session of TLS that goes on counts as authorized, although its certificate has ended meanwhile',
    climate: 'strangers',
    patches: [
      { file: 'src/node/trust/authority.ts', find: '    if (checksDates) this.checkDates(facts)\n', replace: '' },
    ],
    breaks: ['void certificates open nothing'],
  },
]
