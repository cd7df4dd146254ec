/**
 * Runs a BFT cluster of four server processes, one of which is Byzantine, in a different way each round. Clients of the
 * honest members write continuously while one of those is killed every five seconds, and twice all members at once. No
 * acknowledged write may be lost or applied twice. A client that compares the answers of several members, including the
 * Byzantine one, must never get a wrong result.
 *
 * `--seconds`: the minimum total duration; by default 60. `--requests`: how many answers are compared; by default
 * 10,000.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { connect } from '../../src/client/index.ts'
import { Writers } from './failover/writers.ts'
import {
  Cluster,
  consensusArgs,
  expect,
  main,
  nitrostate,
  patchedBuild,
  until,
  writeCounterProgram,
} from './harness/index.ts'
import { falseDocuments } from './liar/documents.ts'
import { verifyAnswers } from './liar/verify-answers.ts'
import { answersFalsely, behaviours, votesTwice } from './liar/behaviours.ts'
import { falseDraws } from './liar/draws.ts'
import { CrashInjector } from './liar/crashes.ts'
import { falseNames } from './liar/false-names.ts'
import { floods } from './liar/floods.ts'

const honest = ['n1', 'n2', 'n3']
const liar = 'n4'
const names = [...honest, liar]
const counters = 10
const pauseMs = 4

await main('liar', async ({ directory, only, report }) => {
  const { values } = parseArgs({
    args: [...only],
    options: { seconds: { type: 'string', default: '60' }, requests: { type: 'string', default: '10000' } },
  })
  const requests = Number(values.requests)
  const ways = await Promise.all(
    Object.entries(behaviours).map(async ([way, patches], at) => {
      return { way, main: patches && (await patchedBuild(join(directory, `build-${at}`), patches)) }
    }),
  )
  const msEach = (Number(values.seconds) * 1_000) / ways.length
  expect(msEach > 0 && requests > 0, `--seconds ${values.seconds} --requests ${values.requests}`)
  const program = writeCounterProgram(join(directory, 'counter.mjs'))
  const args = [...consensusArgs('bft'), '--programs', program]
  const cluster = await Cluster.make({ directory, founders: names, args })
  const ordeal = new CrashInjector(cluster, honest, liar)
  try {
    await ordeal.start(names)
    const writers = new Writers(await Promise.all(honest.map(() => cluster.client(honest))), counters, pauseMs)
    const { ledger } = writers
    writers.start()
    await falseNames(report, cluster, liar)
    for (const [at, { way, main: liarsMain }] of ways.entries()) {
      report.section(`one of four ${way}`)
      await ordeal.change(liarsMain)
      const life = ordeal.go(msEach)
      if (way === answersFalsely) {
        const client = await connect({ endpoints: cluster.endpoints(), agree: true, connectTimeoutMs: 30_000 })
        await report.check(`${requests} answers are right for a client that asks several members`, () =>
          verifyAnswers(client, ledger, requests),
        )
        await client.close()
        await report.check('a client of the liar alone is deceived', async () => {
          const [key, { value }] = [...ledger.written].at(-1) as [string, { readonly value: string }]
          const entry = await (await cluster.only(liar)).store.get(key)
          expect(entry !== undefined && entry.text() !== value, `it has read ${entry?.text()}`)
        })
      }
      await life
      if (at % 3 === 1) await ordeal.blackout()
      if (way === votesTwice) {
        await report.check('nitrostate status names it', () => {
          const status = (): Promise<boolean> =>
            nitrostate(['status', '--endpoints', cluster.endpoints(honest).join(',')]).then(({ err }) =>
              err.includes(`${liar} lies: in view `),
            )
          return until(`${liar} is named`, status).then(() => undefined)
        })
      }
    }
    report.section('when all is over')
    await report.check('every request has got its answer', async () => {
      await writers.stop()
      return `${ledger.puts + ledger.increments} answers, ${writers.repeated} made again`
    })
    await report.check('each write has a revision of its own, later than all acknowledged before it', () => {
      expect(ledger.wrongs.length === 0, () => ledger.wrongs.join('\n'))
    })
    await report.check('the honest members have equal states', () => cluster.hashesAgree(honest))
    for (const name of honest) {
      await report.check(`${name} holds just what was acknowledged`, () => ledger.verify(cluster, name))
    }
  } finally {
    await cluster.close()
  }
  await falseDraws(report, join(directory, 'draws'))
  await falseDocuments(report, join(directory, 'documents'))
  await floods(report, join(directory, 'floods'))
})
