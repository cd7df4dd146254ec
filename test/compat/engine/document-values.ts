/**
 * Checks the encodings of documents between a release and this build. Each opens what the other has written, with the same
 * bytes. A client of the previous release also reads fractions and long values from this build.
 */
import { isDeepStrictEqual } from 'node:util'
import { equalBytes } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import type { connect } from '../../../src/client/index.ts'
import { cellKinds } from '../../crdt/laws/doc-kinds.ts'
import type { DocKind } from '../../crdt/laws/doc-kinds.ts'
import { diceOf } from '../../crdt/laws/history.ts'
import { sequenceKinds, undoneKinds } from '../../crdt/laws/sequence-kinds.ts'
import { Cluster, expect, until } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { isPrevious, isSince, load } from '../builds.ts'
import type { Builds } from '../builds.ts'

export async function documentValues(report: Report, builds: Builds, directory: string): Promise<void> {
  const { released, current } = builds
  const old = {
    ...((await load(released, 'nitrostate/crdt')) as { Doc: typeof Doc }),
    ...((await load(released, 'nitrostate/client')) as { connect: typeof connect }),
  }
  await report.check('documents of every type have the same bytes in both, and open whole', () => {
    for (const kind of [...cellKinds, ...sequenceKinds, ...undoneKinds])
      for (let seed = 0; seed < 10; seed++) compare(old.Doc, kind, seed, !isSince('0.3.0', builds))
  })
  if (!isPrevious(builds)) return

  const cluster = await Cluster.make({ directory, founders: ['n1'] })
  try {
    cluster.main = current.main
    await cluster.startWhole(['n1'])
    const { admin, store } = await cluster.client()
    await until('large documents are in force', async () => (await admin.status()).active.includes('flag 16'))
    await using client = await old.connect({ endpoints: cluster.endpoints() })
    const note = await store.doc('note')
    const set = (value: number | string): Promise<{ readonly revision: number }> =>
      note.change((doc) => doc.register('it').set(value)).anchored()
    await set(1)
    const early = await client.store.doc('note')
    for (const [name, value] of [
      ['a fraction', 1.5],
      ['a value of 2 MB', 'x'.repeat(2e6)],
    ] as const) {
      await report.check(`a client of the release reads a document with ${name}`, async () => {
        await set(value)
        expect(isDeepStrictEqual((await early.read()).value(), { it: value }), 'it reads another value')
      })
    }
  } finally {
    await cluster.close()
  }
}

/** A writer of each build edits a document in turns, and then both forget its history. */
function compare(Released: typeof Doc, kind: DocKind, seed: number, hasNoFractions: boolean): void {
  const dice = Object.assign(diceOf(seed), { hasNoFractions })
  const docs = [new Released({ replica: 1 }), new Doc({ replica: 2 })] as const
  for (const how of ['merge', 'compact', 'settle'] as const) {
    for (let i = 0; i < 12; i++) docs[dice(2)]?.transact((doc) => kind.edit(doc, dice))
    docs[0].merge(docs[1])
    docs[1].merge(docs[0])
    if (how !== 'merge') for (const doc of docs) doc[how](doc.version())
    const bytes = docs[0].encode()
    const copies = [docs[1], Doc.decode(bytes, { replica: 3 }), Released.decode(docs[1].encode(), { replica: 3 })]
    const isSame = (doc: Doc): boolean =>
      equalBytes(doc.encode(), bytes) && isDeepStrictEqual(doc.value(), docs[0].value())
    expect(copies.every(isSame), `a ${kind.name} differs after ${how}, with the seed ${seed}`)
  }
}
