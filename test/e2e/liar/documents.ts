/** Tests a member whose folds (compactions) discard all history, and that alters a document in the states that it sends. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Doc } from '../../../crdt/index.ts'
import { utf8 } from '../../../base/index.ts'
import { decodeDocumentState, encodeDocumentRead } from '../../../execution/index.ts'
import { makeOperatorKey } from '../../../src/identity/index.ts'
import { Cluster, expect, nitrostate, patchedBuild, until } from '../harness/index.ts'
import type { Patch, Report } from '../harness/index.ts'

const honest = ['n1', 'n2', 'n3']
const liar = 'n4'
const names = [...honest, liar]

/** Relative to the patched file. */
const forger = '../../../test/simulator/byzantine/false-documents.ts'

const lies: readonly Patch[] = [
  { file: 'src/documents/fold-task.ts', find: "all ? 'all' : { keepBytes }", replace: "'all'" },
  { file: 'src/replica/documents/fold-turns.ts', find: 'nowMs + rank *', replace: 'nowMs + 0 *' },
  {
    file: 'src/replica/snapshots/backup.ts',
    find: 'new SnapshotSender({ crypto, view, head })',
    replace: `new SnapshotSender({ crypto, head, view: { close: () => view.close(), async *pages() {
      const { withAlteredUpdate } = await import(${JSON.stringify(forger)});
      const records = [];
      for await (const page of view.pages()) records.push(...page);
      yield withAlteredUpdate(records);
    } } })`,
  },
  // With fewer blocks its state is the smallest, which is requested first.
  { file: 'src/replica/ports/ports.ts', find: 'flushIntervalMs: 200', replace: 'flushIntervalMs: 600_000' },
]

/** One honest member is slow. Otherwise two honest digests might agree before the liar has answered. */
const slowDigest: Patch = {
  file: 'src/replica/simplex/state-digest.ts',
  find: 'const digest = new StateDigest',
  replace: 'await pause(scheduler, 20_000); const digest = new StateDigest',
}

export async function falseDocuments(report: Report, directory: string): Promise<void> {
  report.section('one of four forges folds and documents')
  mkdirSync(directory)
  const operatorKey = join(directory, 'operator.key')
  const { publicKey } = await makeOperatorKey(operatorKey)
  const cluster = await Cluster.make({
    directory,
    founders: names,
    args: ['--consensus', 'bft', '--operator', publicKey],
  })
  const logOf = (name: string): string => readFileSync(join(directory, `${name}.log`), 'utf8')
  const content = 'forty thousand letters make a fold due. '.repeat(1_000)
  const keys = Array.from({ length: 8 }, (_, at) => `note/${at}`)
  try {
    const { main } = cluster
    cluster.main = await patchedBuild(join(directory, 'build'), lies)
    cluster.start(liar)
    cluster.main = await patchedBuild(join(directory, 'slow-build'), [slowDigest])
    cluster.start('n3')
    cluster.main = main
    for (const name of ['n1', 'n2']) cluster.start(name)
    for (const name of names) await cluster.whole([name])
    const client = await cluster.client(['n2', 'n3'])
    const baseOf = async (key: string): Promise<Doc | undefined> => {
      const { base } = decodeDocumentState(
        await client.engine.query('nitro documents', 'read', encodeDocumentRead(utf8(key), 0)),
      )
      return base === undefined || base.upTo === 0 ? undefined : Doc.decode(base.document, { replica: 0 })
    }

    await report.check(
      'a fold that forgets too much gets no honest signature, and honest members fold instead',
      async () => {
        for (const key of keys) {
          await using note = await client.store.doc(key)
          await note.change((doc) => doc.text('body').insert(0, content)).anchored()
        }
        for (const key of keys) {
          const base = await until(`${key} is folded`, () => baseOf(key))
          expect(base.settledAt.size === 0 && base.text('body').toString() === content, `${key} has lost its history`)
        }
        const refusals = honest
          .flatMap((name) => logOf(name).split('\n'))
          .filter((line) => line.includes('was not signed'))
        expect(
          refusals.length > 0 && refusals.every((line) => line.includes(`"${liar}"`)),
          () => `refusals: ${refusals.join()}`,
        )
        return `${keys.length} documents; ${refusals.length} warnings name the liar`
      },
    )

    await report.check('a recovering member rejects a state with one altered document', async () => {
      const { address, dataDir } = cluster.at('n1')
      await cluster.server('n1').stop()
      rmSync(dataDir, { recursive: true })
      const server = cluster.start('n1', { join: ['n2'] })
      await server.wrote(/is no member yet/)
      const through = ['--endpoints', cluster.at('n2').address, '--operator-key', operatorKey]
      const { code, err } = await nitrostate(['member', 'replace', 'n1', address, ...through])
      expect(code === 0, err)
      await server.wrote(/not the one that other members have/)
      await cluster.whole(['n1'])
      await using note = await (await cluster.only('n1')).store.doc('note/7')
      expect(note.text('body').toString() === content, 'the document differs')
      return cluster.hashesAgree(honest)
    })
  } finally {
    await cluster.close()
  }
}
