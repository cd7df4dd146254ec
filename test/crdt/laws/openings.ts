/**
 * Checks that a document stays small however often it is opened, as by the page loads of a website. Each writer has its
 * own replica id, types a little, sets a key and increments a counter. History below the compaction frontier is
 * dropped.
 */
import { Doc } from '../../../crdt/index.ts'
import type { Version } from '../../../crdt/index.ts'
import { diceOf } from './history.ts'
import type { Dice } from './subjects.ts'

/**
 * When the history reaches this size, the compaction frontier advances to the version at which it was half as large.
 */
const historyBytesMax = 256 * 1024
const baseBytesMax = 320 * 1024
const settledBytesMax = 20 * 1024
const typed = 'twenty characters!! '
/** The text is held at this length. */
const lengthMax = 4000

/** The measured sizes and the exceeded limits. */
export interface OpeningsOutcome {
  /** The peak size of the document, in bytes. */
  readonly most: number
  /** How often the compaction frontier advanced. */
  readonly raised: number
  /** The size of the fully compacted document, in bytes. */
  readonly settled: number
  readonly failures: readonly string[]
}

/** Opens and edits a document `openings` times. */
export function openAgainAndAgain(openings: number, seed: number): OpeningsOutcome {
  const dice = diceOf(seed)
  let now = 1.8e12
  let doc = new Doc({ replica: 0, wallMs: () => now })
  let most = 0
  let raised = 0
  let ground = 0
  let half: Version | undefined
  for (let opening = 1; opening <= openings; opening++) {
    now += 60_000
    goOnAs(doc, 1 + dice(0x7fff_ffff) * 2)
    type(doc, opening, dice)
    if (opening % 100 > 0 && opening < openings) continue
    const { length } = doc.encode()
    most = Math.max(most, length)
    if (half === undefined && length - ground > historyBytesMax / 2) half = doc.version()
    if (half === undefined || length - ground <= historyBytesMax) continue
    doc.settle(half)
    // As after a fold, later writers open the compacted document.
    doc = Doc.decode(doc.encode(), { replica: 0, wallMs: () => now })
    half = undefined
    raised++
    ground = doc.at(doc.version()).encode().length - doc.since(doc.settledAt).length
  }
  doc.settle(doc.version())
  const settled = doc.encode().length
  const failures: string[] = []
  if (most > baseBytesMax) failures.push(`the document had ${most} bytes, ${baseBytesMax} are allowed`)
  if (settled > settledBytesMax) failures.push(`${settled} bytes are left, ${settledBytesMax} are allowed`)
  return { most, raised, settled, failures }
}

/** Continues the same document as another writer. Opening a copy per writer gives the same events but takes minutes. */
function goOnAs(doc: Doc, replica: number): void {
  const core = doc['core']
  Object.assign(core, { replica })
  core.allGiven()
}

function type(doc: Doc, opening: number, dice: Dice): void {
  const text = doc.text('body')
  text.insert(dice(text.length + 1), typed)
  if (text.length > lengthMax) text.delete(dice(text.length - typed.length), typed.length)
  doc.map('meta').set('by', opening % 7)
  doc.counter('opened').add(1)
  doc.commit()
}
