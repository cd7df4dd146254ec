/** The rows of the simulator's coverage table for credentials and rights that end. */
import { endingKinds } from '../checkers/access/model.ts'

const seen = [
  ...endingKinds,
  'allowed with password',
  'allowed with token',
  'allowed with certificate',
  'refused with password',
  'refused with token',
  'refused with certificate',
  'refused with no login',
  'call of root allowed',
  'write delivered to a watch',
  'tried at a lagging member',
  'tried at a member with an empty state',
  'tried after a restore',
] as const

export type AccessRow = `access: ${(typeof seen)[number]}`

export const accessRows: readonly AccessRow[] = seen.map((row) => `access: ${row}` as const)
