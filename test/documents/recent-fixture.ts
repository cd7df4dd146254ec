/** A log and documents for tests of the option `history`. */
import { Fixture } from './fixture.ts'

export const eventsOf = (note) => note.pipeline.copy.doc.events
export const forgetAll = (doc) => doc.settle(doc.version())
export const image = new Uint8Array(70_000)

export function setUp(seed) {
  const fixture = new Fixture(seed)
  const { time } = fixture
  const open = (history) => time.until(fixture.process(null).documents.doc('n', { history }))
  const wait = (ms = 50) => time.until(new Promise((resolve) => time.after(ms, resolve)))
  const commit = async (note, run) => {
    await time.until(note.change(run).anchored())
    await wait()
  }
  return { fixture, log: fixture.log, open, wait, commit }
}
