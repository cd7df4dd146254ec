/** Mutants (deliberate bugs) of co-signed commands, and of documents on BFT. */
import type { Mutant } from './mutant.ts'

const judge = 'src/replica/documents/fold-judge.ts'
const verdict = 'src/replica/simplex/cosigned-verdict.ts'

export const cosigned: readonly Mutant[] = [
  {
    name: 'fold-only-compared',
    why: 'a member signs any base with the right content, so a liar discards history that late changes need',
    climate: 'false folds',
    patches: [
      {
        file: judge,
        find: 'await equalInTurns(this.options.scheduler, own.document, document)',
        replace: '(await this.options.folding.compare(await this.read(name, upTo), document)) === undefined',
      },
    ],
    breaks: ['folds are justified'],
  },
  {
    name: 'hold-ended-on-request',
    why: 'a member believes that a fold has failed, so a liar keeps the history that a user wants erased',
    climate: 'false folds',
    patches: [{ file: judge, find: "return outcome === 'folded' ?", replace: "return outcome === 'large' ?" }],
    breaks: ['folds are justified'],
  },
  {
    name: 'one-signer-suffices',
    why: 'a liar co-signs alone',
    climate: 'false folds',
    patches: [{ file: verdict, find: ' || signers.size !== signersNeeded(table)', replace: '' }],
    breaks: ['folds are justified'],
  },
  {
    name: 'two-signers-suffice',
    why: 'two liars among seven members co-sign for each other',
    climate: 'false folds of seven',
    patches: [{ file: verdict, find: 'signers.size !== signersNeeded(table)', replace: 'signers.size < 2' }],
    breaks: ['folds are justified'],
  },
  {
    name: 'signer-counted-twice',
    why: 'a liar repeats its own signature',
    climate: 'false folds',
    patches: [
      {
        file: verdict,
        find: 'signers.size !== signatures.length || signers.size !== signersNeeded(table)',
        replace: 'signatures.length !== signersNeeded(table)',
      },
    ],
    breaks: ['folds are justified'],
  },
  {
    name: 'cosignatures-not-verified',
    why: 'a liar signs under the names of others',
    climate: 'false folds',
    patches: [{ file: verdict, find: "areValid ? 'yes' : 'never'", replace: "'yes'" }],
    breaks: ['folds are justified'],
  },
  {
    name: 'cosigned-command-replayed',
    why: 'a command runs again on a state that its signers have not checked',
    climate: 'false folds',
    patches: [
      {
        file: 'execution/dispatch/cosigned.ts',
        find: 'stateVersion !== stateVersionOf(context, method, args)',
        replace: 'stateVersion < 0',
      },
    ],
    breaks: ['folds are justified'],
  },
  {
    name: 'documents-not-in-digest',
    why: 'a recovering member takes altered documents from a liar',
    climate: 'false documents',
    patches: [
      { file: 'execution/machine/digest.ts', find: 'this.addDocumentRecord(value, record)', replace: 'continue' },
    ],
    breaks: ['states keep updates'],
  },
]
