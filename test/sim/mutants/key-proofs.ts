/** Mutants (deliberate bugs) of the proofs with which BFT members show who they are. */
import type { Mutant } from './mutant.ts'

const file = 'src/replica/members/key-proofs.ts'

export const keyProofs: readonly Mutant[] = [
  {
    name: 'key-proof-not-verified',
    why: 'any signature counts as the proof of a key, so a liar links under the name of another member',
    climate: 'impostor',
    patches: [{ file, find: 'this.options.verify(remote.keys, message, proof)', replace: 'message !== proof' }],
    breaks: ['members count once'],
  },
  {
    name: 'key-proof-without-direction',
    why: 'a proof does not say who has dialed, so a liar dials two members and gives each the proof of the other',
    climate: 'impostor',
    patches: [{ file, find: 'security: undefined, hasDialed }', replace: 'security: undefined, hasDialed: true }' }],
    breaks: ['members count once'],
  },
  {
    name: 'older-release-needs-no-proof',
    why: 'a liar avoids the proof by claiming that the member whose name it takes is not upgraded',
    climate: 'impostor',
    patches: [
      { file, find: 'this.isOutdated.get(hello.name) ?? ', replace: '' },
      {
        file: 'src/replica/members/offers.ts',
        find: "if (missing === '')",
        replace: "if (['', 'flag 12'].includes(missing))",
      },
    ],
    breaks: ['members count once'],
  },
  {
    name: 'any-member-signs-a-hello',
    why: 'on an encrypted link the signature of any member counts, as it would if the cluster secret identified members',
    climate: 'encrypted impostor',
    patches: [
      {
        file: 'src/replica/members/handshakes.ts',
        find: 'const isProven = security !== undefined && known !== undefined && this.hasSigned(known, other)',
        replace: 'const isProven = directory.configuration.members.some(({ keys }) => this.hasSigned(keys, other))',
      },
    ],
    breaks: ['members count once'],
  },
]
