/**
 * Differential test: sends the same random requests to etcd and to a NitroState server. Every response must match, and
 * so must all events at the end. A failing sequence is shrunk to a minimal one. Needs Debian's `etcd-server`.
 *
 * `--runs`: the number of sequences, each of up to 25 requests; by default 300. `--seed`: repeats an earlier run.
 */
import { parseArgs } from 'node:util'
import fc from 'fast-check'
import { messageOf } from '../../base/index.ts'
import { Pair } from './differ/pair.ts'
import { request } from './differ/requests.ts'
import type { Request } from './differ/requests.ts'
import { CheckFailed, expect, main } from './harness/index.ts'

await main('differ', async ({ report, directory, only }) => {
  const { values } = parseArgs({
    args: [...only],
    options: { runs: { type: 'string', default: '300' }, seed: { type: 'string' } },
  })
  const [numRuns, seed] = [Number(values.runs), Number(values.seed ?? Math.floor(Math.random() * 2 ** 31))]
  expect(numRuns >= 1 && Number.isInteger(seed), `--runs ${values.runs} --seed ${values.seed}`)
  const pair = await Pair.start(directory)
  let asked = 0
  /** Fails at the first request whose responses differ. */
  const compare = async (requests: readonly Request[]): Promise<void> => {
    const began = await pair.begin()
    for (const one of requests) {
      asked++
      const difference = await pair.ask(one, began)
      if (difference?.known === true) return
      expect(difference === undefined, () => `began at ${began}\netcd: ${difference?.etcd}\nours: ${difference?.ours}`)
    }
    const difference = await pair.compareEvents()
    expect(
      difference === undefined,
      () => `events of a run that began at ${began}\netcd: ${difference?.etcd}\nours: ${difference?.ours}`,
    )
  }
  try {
    await report.check('every answer and every event is that of etcd', async () => {
      const requests = fc.array(request, { minLength: 1, maxLength: 25, size: 'max' })
      try {
        await fc.assert(fc.asyncProperty(requests, compare), { numRuns, seed })
      } catch (error) {
        throw new CheckFailed(`${messageOf(error)}\n${error instanceof Error ? messageOf(error.cause) : ''}`)
      }
      return `${asked} requests, seed ${seed}`
    })
  } finally {
    await pair.close()
  }
})
