/** What every place of records must do. The cases need no test runner, as they also run beside real servers and PostgreSQL. */
import { indexCases } from './indexes.ts'
import { modelCase } from './model.ts'
import { rowCases } from './rows.ts'
import type { RecordCase } from './scene.ts'

export { RecordScene } from './scene.ts'
export type { RecordPlace } from './scene.ts'

export const recordCases: readonly RecordCase[] = [...rowCases, ...indexCases, modelCase]
