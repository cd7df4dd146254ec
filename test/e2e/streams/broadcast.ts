/**
 * Tests broadcasts between apps: Nitro's complete introductory example, and a queue whose subscribers share the
 * messages.
 */
import { expect } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { AppProcess } from '../service/app-process.ts'
import { withFixture } from '../service/fixture.ts'
import type { AppFixture } from '../service/fixture.ts'

const notices = 3_000
const share = { min: 800, max: 1_200 }

export async function broadcast(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('broadcasts')
  await withFixture(cluster, directory, 'broadcast', async (fixture) => {
    await report.check('Nitro: call, subscribe and broadcast in one process, with nothing beside it', async () => {
      const app = fixture.startAlone('nitro-whole')
      await app.prints(/^Hello Alice$/m)
      await app.prints(/^Received event 1$/m)
      await app.prints(/^\{ delivered: 1, failed: 0 \}$/m)
      await app.stop()
    })
    await report.check('Nitro: the same between two processes', async () => {
      const service = fixture.start('nitro-subscriber')
      await fixture.found('helloworld')
      const caller = fixture.start('nitro-broadcaster')
      await caller.ends()
      expect(caller.out === 'Hello Alice\n{ delivered: 1, failed: 0 }\n', `the caller prints\n${caller.told}`)
      await service.prints(/^Received event 1$/m)
      await service.stop()
    })
    await report.check('three of one queue share 3,000 notices, and one without a queue gets all', () =>
      shared(fixture),
    )
  })
}

async function shared(fixture: AppFixture): Promise<string> {
  const queues = [[], ['workers'], ['workers'], ['workers']]
  const takers = await Promise.all(queues.map((args) => fixture.ready('notice-taker', { args })))
  const teller = fixture.start('notice-teller', { args: [String(notices)] })
  await teller.ends()
  const told = JSON.stringify({ delivered: 2 * notices, failed: 0 })
  expect(teller.out.trim() === told, `the broadcaster prints ${teller.told}`)
  const [alone = [], ...members] = await Promise.all(takers.map(takenBy))
  expect(isEachOnce(alone), `the one without a queue has ${alone.length} notices, or not each once`)
  expect(isEachOnce(members.flat()), `the queue has ${members.flat().length} notices, or not each once`)
  const counts = members.map(({ length }) => length)
  const shares = `the members got ${counts.join(', ')}`
  expect(Math.min(...counts) >= share.min && Math.max(...counts) <= share.max, shares)
  return shares
}

async function takenBy(taker: AppProcess): Promise<readonly number[]> {
  await taker.stop()
  return JSON.parse(await taker.prints(/^\[.*\]$/m)) as number[]
}

function isEachOnce(numbers: readonly number[]): boolean {
  return numbers.length === notices && numbers.toSorted((a, b) => a - b).every((number, at) => number === at)
}
