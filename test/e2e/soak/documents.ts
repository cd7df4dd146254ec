/** Collects the latencies of the process that edits a document, and compares its copies with those of the members. */
import { expect } from '../harness/index.ts'
import type { AppProcess } from '../service/app-process.ts'
import type { EditorsResult } from './apps/soak-editors.ts'
import { Loops } from './loops.ts'
import type { LoadContext, RunningLoad } from './loops.ts'

export const documentKey = 'default/notes/soak'
const askEveryMs = 5_000

export function followEditors({ cluster, latencies }: LoadContext, editors: AppProcess): RunningLoad {
  const loops = new Loops()
  loops.start(askEveryMs, async () => {
    expect(editors.running, () => `the editors have ended:\n${editors.told}`)
    for (const ms of await editors.ask<number[]>()) latencies.add('edit', ms)
  })

  const check = async (): Promise<string> => {
    await editors.stop()
    const { edits, copies }: EditorsResult = JSON.parse(await editors.prints(/(?<=^result ).*/m))
    const all = new Map(copies.map((copy, at) => [`editor ${at + 1}`, copy]))
    for (const name of cluster.running) {
      await using note = await (await cluster.only(name)).store.doc(documentKey)
      const copy = await note.read()
      all.set(name, { text: copy.text('body').toString(), counted: Number(copy.counter('edits').value) })
    }
    for (const [name, { text, counted }] of all) {
      expect(counted === edits, `the copy of ${name} counts ${counted} of ${edits} edits`)
      expect(text === copies[0].text, `the copies of ${name} and editor 1 differ`)
    }
    return `${all.size} copies, ${edits} edits`
  }
  return { claim: 'all copies of the document are equal, and have each edit once', loops, check }
}
