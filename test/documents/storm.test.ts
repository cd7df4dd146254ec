/**
 * Random document edits under random faults: lost responses, crashes and history compaction. Afterwards every word is
 * in the log exactly once, unless its author got an error, and all copies are equal.
 */
import { expect, test } from 'vitest'
import type { LiveDocument } from '../../src/api/index.ts'
import { MemoryDisk } from '../../src/documents/offline/memory.ts'
import { seededRandom } from '../net/schedulers.ts'
import { Fixture } from './fixture.ts'

const runs = Number(process.env['DOCUMENT_STORMS'] ?? 5)
const first = Number(process.env['DOCUMENT_SEED'] ?? 1)

interface Person {
  readonly disk: MemoryDisk
  note: LiveDocument
  crash(): Promise<void>
}

/** Returns the words that are missing or doubled, and whether all have the same text. */
async function storm(seed: number): Promise<readonly unknown[]> {
  const random = seededRandom(seed)
  const below = (bound: number): number => random.u32() % bound
  const fixture = new Fixture(seed * 1_000)
  const { time, log } = fixture
  const refused: string[] = []
  const begin = async (disk: MemoryDisk): Promise<Person> => {
    const { documents, crash } = fixture.process(disk)
    const note = await fixture.open(documents)
    note.on('refused', ({ copy }) => refused.push(copy.text('body').toString()))
    return { disk, note, crash }
  }
  const people: Person[] = []
  // Two of them are tabs of one device.
  const shared = new MemoryDisk()
  for (const disk of [shared, shared, new MemoryDisk(), new MemoryDisk()]) people.push(await begin(disk))
  const words: string[] = []
  for (let step = 0; step < 40; step++) {
    const who = below(people.length)
    const person = people[who] as Person
    const dice = below(20)
    if (dice < 13) {
      const word = `<${words.length}>`
      words.push(word)
      person.note.change((doc) => {
        const body = doc.text('body')
        // Between words, so that they stay whole.
        const gaps = [0, ...[...body.toString().matchAll(/>/g)].map(({ index }) => index + 1)]
        body.insert(gaps[below(gaps.length)] as number, word)
      })
    } else if (dice < 16) {
      const network = below(4)
      if (network < 2) fixture.reconnect()
      else log.network = network === 2 ? 'down' : 'deaf'
    } else if (dice === 16 && log.documents.has('n')) log.fold('n', (doc) => doc.settle(doc.version()))
    else if (dice === 17) {
      // A crash loses the changes that the process has not persisted.
      await time.pass(5)
      await person.crash()
      people[who] = await begin(person.disk)
    }
    await time.pass([1, 20, 150, 2_000][below(4)] as number)
  }
  fixture.reconnect()
  await time.pass(60_000)
  const body = (log.value('n') as { body?: string } | undefined)?.body ?? ''
  const wrong = words.filter((word) => body.split(word).length !== 2 && !refused.some((copy) => copy.includes(word)))
  const isSame = people.every(({ note }) => note.text('body').toString() === body)
  return [seed, wrong, body.length - words.join('').length, isSame]
}

test(`nothing is lost and nothing is doubled in ${runs} storms`, async () => {
  for (let seed = first; seed < first + runs; seed++) expect(await storm(seed)).toEqual([seed, [], 0, true])
})
