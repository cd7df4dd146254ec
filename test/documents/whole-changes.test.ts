/** A change that the device refuses leaves nothing behind. */
import { expect, test } from 'vitest'
import { Fixture } from './fixture.ts'

const fill = (doc, name, count, last) => {
  for (let at = 1; at <= count; at++) doc.map(name).set(`${at}`, at === count && last ? last : 'x'.repeat(50_000))
}

/** A document with ten of the twenty values that fit. One update takes five. */
async function halfFull() {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process(null).documents)
  await fixture.time.until(note.change((doc) => fill(doc, 'old', 10)).anchored())
  const outcome = (run) =>
    fixture.time.until(
      note
        .change(run)
        .anchored()
        .then(
          () => 'anchored',
          ({ code }) => code,
        ),
    )
  const counts = () => [note.value(), fixture.log.value('n')].map((value) => Object.keys(value.new ?? {}).length)
  return { note, outcome, counts }
}

test('a change with a value that cannot be stored throws, and changes nothing', async () => {
  const { note, outcome, counts } = await halfFull()
  expect(() => note.change((doc) => fill(doc, 'new', 8, new Date()))).toThrow(/canonical/)
  expect([await outcome((doc) => doc.counter('n').add(1)), counts()]).toEqual(['anchored', [0, 0]])
})

test('a change in parts that would make the document too large is refused before its first part', async () => {
  const { outcome, counts } = await halfFull()
  expect([await outcome((doc) => fill(doc, 'new', 14)), counts()]).toEqual(['LimitExceeded', [0, 0]])
})

test('deleted content does not count against such a change', async () => {
  const { outcome, counts } = await halfFull()
  await outcome((doc) => doc.map('old').clear())
  expect([await outcome((doc) => fill(doc, 'new', 14)), counts()]).toEqual(['anchored', [14, 14]])
})
