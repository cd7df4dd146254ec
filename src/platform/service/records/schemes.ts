/** The addresses that the option `records` takes. */
import type { AdapterKind, Scheme } from '../adapters/choice.ts'
import { postgresParameters } from './postgres/parameter-names.ts'
import type { RecordStore } from './store.ts'

const postgres: Scheme<RecordStore> = {
  parameters: postgresParameters,
  load: async () => (await import('./postgres/open.ts')).openPostgres,
}

export const recordsKind: AdapterKind<RecordStore> = {
  option: 'records',
  method: 'table',
  objects: 'made by postgresRecords',
  schemes: { postgres, postgresql: postgres },
}
