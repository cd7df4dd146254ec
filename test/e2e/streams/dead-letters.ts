/** Tests that stream events become dead letters when their handler keeps throwing or crashing its process. */
import { createApp } from '../../../src/platform/service/index.ts'
import type { App } from '../../../src/platform/service/index.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { withFixture } from '../service/fixture.ts'

const attempts = 5

export async function deadLetters(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('dead letters')
  const app = createApp({ cluster: cluster.endpoints() })
  try {
    await withFixture(cluster, directory, 'dead-letters', async (fixture) => {
      let eater = fixture.start('picky')
      let before = ''
      const printed = (line: string): number => `${before}${eater.out}`.split('\n').filter((one) => one === line).length
      const serve = async (meal: string, reason: RegExp): Promise<string> => {
        const { sequence } = await app.stream('meals').append([meal, `after ${meal}`], { key: 'table' })
        const isOver = (): boolean => {
          if (eater.running) return printed(`after ${meal}`) > 0
          before += eater.out
          eater = fixture.start('picky')
          return false
        }
        await until(`what follows ${meal} is handled`, isOver, { timeoutMs: 60_000, why: () => eater.told })
        expect(printed(meal) === attempts, `${meal} was begun ${printed(meal)} times`)
        return checkBuried(app, { meal, sequence: sequence - 1, reason })
      }
      await report.check(
        'an event whose handler throws is buried after five attempts, and the next one is handled',
        () => serve('bitter', /^this is bitter$/),
      )
      await report.check('so is an event that kills its process', () => serve('poison', /process ended/))
    })
  } finally {
    await app.close()
  }
}

async function checkBuried(
  app: App,
  { meal, sequence, reason }: { readonly meal: string; readonly sequence: number; readonly reason: RegExp },
): Promise<string> {
  const letters = []
  for await (const letter of app.stream('meals.dead.eaters').read({ from: 'earliest' })) letters.push(letter)
  const { value, burial } = letters.at(-1) ?? {}
  const isIt = value === meal && burial?.sequence === sequence && burial.attempts === attempts
  expect(isIt && reason.test(burial.reason), `the dead letters are ${JSON.stringify(letters)}`)
  return JSON.stringify(burial)
}
