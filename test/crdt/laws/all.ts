/** The list of all CRDT laws (property tests). */
import { decoderLaws } from './decoder-laws.ts'
import { docLaws } from './doc-laws.ts'
import { snapshotLaws } from './snapshot-laws.ts'
import type { Law } from './law.ts'
import { ledgerLaws } from './ledger-laws.ts'
import { operationLaws } from './operation-laws.ts'
import { sequenceLaws } from './sequence-laws.ts'
import { storeLaws } from './store-laws.ts'
import { substituteLaws } from './substitute-laws.ts'
import { undoLaws } from './undo-laws.ts'

/** In the order in which they run. */
export const laws: readonly Law[] = [
  ...storeLaws,
  ...operationLaws,
  ...decoderLaws,
  ...docLaws,
  ...sequenceLaws,
  ...undoLaws,
  ...ledgerLaws,
  ...substituteLaws,
  ...snapshotLaws,
]
