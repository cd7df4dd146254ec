/** Mutants (deliberate bugs) of signed batches and fuel. */
import type { Mutant } from './mutant.ts'

export const fuel: readonly Mutant[] = [
  {
    name: 'maker-not-verified',
    why: "voters believe the name in a batch, so a member can spend another's fuel",
    climate: 'false makers',
    patches: [
      { file: 'src/replica/simplex/batch-signatures.ts', find: "? 'yes' : 'never'", replace: "? 'yes' : 'yes'" },
    ],
    breaks: ['makers are true'],
  },
  {
    name: 'unsigned-commands-run',
    why: 'the machine runs commands that no member has signed',
    climate: 'false makers',
    patches: [
      {
        file: 'execution/machine/billing.ts',
        find: '    if (makers.refusal !== undefined) return makers.refusal\n',
        replace: '',
      },
    ],
    breaks: ['makers are true'],
  },
  {
    name: 'fuel-order-not-verified',
    why: 'any member can lift the limit of its fuel',
    climate: 'false makers',
    patches: [
      { file: 'src/replica/simplex/fuel-orders.ts', find: '!this.verify(operator, text, signature)', replace: 'false' },
    ],
    breaks: ['members keep to their fuel'],
  },
  {
    name: 'empty-bucket-runs',
    why: 'commands run although their member has no fuel, so it can keep all others busy',
    climate: 'spending',
    patches: [{ file: 'execution/machine/billing.ts', find: 'if (bucket.used < rate)', replace: 'if (true)' }],
    breaks: ['members keep to their fuel'],
  },
  {
    name: 'fuel-forgotten-at-start',
    why: 'a member that starts again takes all buckets for full, and runs commands that the others refuse',
    climate: 'blackouts',
    patches: [
      {
        file: 'execution/fuel/buckets.ts',
        find: 'stored?.buckets.map((bucket) => ({ ...bucket })) ?? []',
        replace: '[]',
      },
    ],
    breaks: ['equal state', 'state survives crashes', 'state machine safety'],
  },
]
