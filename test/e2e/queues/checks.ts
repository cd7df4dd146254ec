/** Accounts for every acknowledged job, from what workers have written and the jobs that remain. */
import { readFileSync } from 'node:fs'
import type { App, JobState, Queue } from '../../../src/platform/service/index.ts'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { keyOf, kindOf } from './plan.ts'

export async function checkJobs(
  report: Report,
  app: App,
  numbers: readonly number[],
  cancelled: ReadonlySet<number>,
  handledPath: string,
): Promise<void> {
  const done = new Map<number, { readonly times: number; readonly revision: number; readonly attempt: number }>()
  for await (const entry of (await app.state()).store.entries({ prefix: 'effects/' })) {
    const effect = { times: entry.version, revision: entry.modRevision, attempt: Number(entry.text()) }
    done.set(Number(entry.keyText().slice('effects/'.length)), effect)
  }
  await report.check('each job is either done, failed, cancelled or still delayed, as its kind says', async () => {
    const failed = new Set(await numbersIn(app.queue('orders'), 'failed'))
    const delayed = new Set(await numbersIn(app.queue('orders'), 'delayed'))
    const handled = Array.from(readFileSync(handledPath, 'utf8').matchAll(/\[(\d+)]/g), (match) => Number(match[1]))
    const ends = Object.entries({ done: new Set([...done.keys(), ...handled]), failed, cancelled, delayed })
    for (const number of numbers) {
      const found = ends.flatMap(([name, jobs]) => (jobs.has(number) ? [name] : [])).join(' and ')
      expect(endsOf(number).includes(found), `job ${number} (${kindOf(number)}) is ${found || 'lost'}`)
    }
    return ends.map(([name, jobs]) => `${jobs.size} ${name}`).join(', ')
  })
  await report.check('each transaction took effect once', () => {
    for (const [number, { times }] of done) expect(times === 1, `job ${number} took effect ${times} times`)
    const repeated = [...done].filter(([number, { attempt }]) => kindOf(number) === 'plain' && attempt > 1)
    return `${done.size} transactions, ${repeated.length} of jobs that ran again after a fault`
  })
  await report.check('each job that a transaction has added waits once in a queue without workers', async () => {
    const found = (await numbersIn(app.queue('receipts'), 'waiting')).toSorted((a, b) => a - b)
    const wanted = numbers.filter((number) => kindOf(number) === 'adds a receipt')
    expect(found.join() === wanted.join(), `the ${found.length} receipts are not the ${wanted.length} that were added`)
    return `${found.length} waiting`
  })
  await report.check('the jobs of each key took effect in order', () => {
    const latest = new Map<string, number>()
    for (const number of numbers) {
      const [key, revision] = [keyOf(number), done.get(number)?.revision]
      if (key === undefined || revision === undefined) continue
      expect(revision > (latest.get(key) ?? 0), `job ${number} overtook an earlier one of ${key}`)
      latest.set(key, revision)
    }
    return `${latest.size} keys`
  })
}

function endsOf(number: number): readonly string[] {
  const kind = kindOf(number)
  if (kind === 'fails for good') return ['failed']
  if (kind === 'is due tomorrow') return ['delayed']
  if (kind === 'is cancelled while delayed') return ['cancelled']
  return kind === 'is cancelled while workers compete' ? ['cancelled', 'done'] : ['done']
}

async function numbersIn(queue: Queue<number>, state: JobState): Promise<number[]> {
  const numbers: number[] = []
  let after: string | undefined
  do {
    const { jobs, next } = await queue.jobs(state, { after })
    numbers.push(...jobs.map(({ data }) => data))
    after = next
  } while (after !== undefined)
  return numbers
}
