/**
 * Compliance suite for record stores. The cases use no test runner, because they also run against real servers and
 * PostgreSQL.
 */
import { indexCases } from './indexes.ts'
import { modelCase } from './model.ts'
import { rangeCases } from './ranges.ts'
import { removalCases } from './removal.ts'
import { rowCases } from './rows.ts'
import type { RecordCase } from './fixture.ts'

export { RecordFixture } from './fixture.ts'
export type { RecordBackend } from './fixture.ts'

export const recordCases: readonly RecordCase[] = [
  ...rowCases,
  ...indexCases,
  ...rangeCases,
  ...removalCases,
  modelCase,
]
