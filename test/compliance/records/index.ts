/**
 * Compliance suite for record stores. The cases use no test runner, because they also run against real servers and
 * PostgreSQL.
 */
import { indexCases } from './indexes.ts'
import { modelCase } from './model.ts'
import { rowCases } from './rows.ts'
import type { RecordCase } from './scene.ts'

export { RecordFixture } from './scene.ts'
export type { RecordBackend } from './scene.ts'

export const recordCases: readonly RecordCase[] = [...rowCases, ...indexCases, modelCase]
