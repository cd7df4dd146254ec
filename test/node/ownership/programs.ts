import { ProgramError, defineProgram } from '../../../execution/index.ts'

export default [
  defineProgram({
    name: 'vault',
    version: 1,
    methods: {
      swap(tx, { secret }) {
        const before = tx.get('secret') ?? null
        tx.put('secret', secret)
        return { before }
      },
      refuse(_, details) {
        throw new ProgramError('Refused', details)
      },
    },
    queries: { read: (view) => view.get('secret') ?? null },
  }),
] as const
