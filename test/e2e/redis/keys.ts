/** The rows for strings, sets, hashes, lists and sorted sets: each on a missing key, and then in a random sequence. */
import * as fc from 'fast-check'
import { testSeed } from '../../support/seed.ts'
import { until } from '../harness/index.ts'
import { type Comparison, type Side, outcome } from './comparison.ts'

const hourMs = 3_600_000

// These bring the answers of both sides into one form.
const same = (answer) => answer ?? null
const effectOnly = () => null
const number = (answer) => (same(answer) === null ? null : Number(String(answer).replace('inf', 'Infinity')))
const sorted = (answer) => answer.toSorted()
const fields = (answer) =>
  Array.isArray(answer)
    ? Object.fromEntries(answer.flatMap((word, at) => (at % 2 ? [] : [[word, answer[at + 1]]])))
    : answer
const hours = (ms, { isRedis }) => {
  if (isRedis && ms < 0) return ms === -1 ? Infinity : undefined
  return ms && Math.round(ms / hourMs)
}

/** A row, the form of its answer, and another command of that row to send. */
type Step = [code: string, form: (answer, side: Side) => unknown, command?: string]

const removal: Step = ['UNLINK name', effectOnly]
const kinds: Record<string, Step[]> = {
  strings: [
    ['GET name', same],
    ['MGET ...names', (answers) => answers.map(same)],
    ['EXISTS name', Boolean],
    ['SET name value', effectOnly],
    ['SET name value PX ms', effectOnly],
    ['SET name value NX PX ms', Boolean],
    ['SET name value KEEPTTL', effectOnly],
    ['DEL name', same],
    ['GETDEL name', same],
    ['INCRBY name by', same],
    ['PEXPIRE name ms', Boolean],
    ['PERSIST name', effectOnly],
    ['PTTL name', hours],
    ['KEYS pattern', sorted],
  ],
  sets: [
    ['SADD name member', Boolean],
    ['SISMEMBER name member', Boolean],
    ['SREM name member', same],
    ['SMEMBERS name', sorted],
    ['SCARD name', same],
  ],
  hashes: [
    ['HSET name member value', effectOnly],
    ['HGET name member', same],
    ['HGETALL name', fields],
    ['HINCRBY name member by', same],
    ['SISMEMBER name member', Boolean, 'HEXISTS'],
    ['SREM name member', same, 'HDEL'],
    ['SMEMBERS name', sorted, 'HKEYS'],
    ['SCARD name', same, 'HLEN'],
  ],
  lists: [
    // Twice, so that the lists grow.
    ...['L', 'R', 'L', 'R'].map((end): Step => [`${end}PUSH name value`, effectOnly]),
    ['LPOP name', same],
    ['RPOP name', same],
    ['LRANGE name 0 -1', same],
    ['LTRIM name 0 last', effectOnly],
    ['SCARD name', same, 'LLEN'],
  ],
  'sorted sets': [
    ['ZADD name score member', effectOnly],
    ['ZINCRBY name by member', number],
    ['ZREM name member', effectOnly],
    ['ZSCORE name member', number],
    ['ZCARD name', same],
    ['ZRANGEBYSCORE name min max', same],
    ['ZREVRANGE name 0 last', same],
  ],
}

const score = fc.constantFrom(-Infinity, -1e21, -10, -2.5, 0, 0.125, 2, 10, 1_800_000_000_000, Infinity)
const variables = fc.record({
  step: fc.noBias(fc.nat(9999)),
  suffix: fc.constantFrom('', '0'),
  member: fc.constantFrom('', 'a', 'a/b', 'é', '😀'),
  value: fc.constantFrom('', '7', '-3', 'tea', 'thé'),
  by: fc.integer({ min: -5, max: 5 }),
  ms: fc.constantFrom(hourMs, 5 * hourMs),
  last: fc.nat(4),
  score,
  min: score,
  max: score,
})

const named = (name: string) => ({ name, prefix: `${name}/` })

async function runSteps(side: Side, kind: string, steps: readonly Step[]): Promise<unknown[]> {
  const samples = await fc.sample(variables, { numRuns: 400, seed: testSeed })
  const answers: unknown[] = []
  const take = async ([code, form, command]: Step, name: string, values) => {
    const all = { prefix: `${kind}:`, pattern: `${kind}:*`, names: [`${kind}:a`, `${kind}:none`, name] }
    const scope = { ...values, command, ...named(name), ...(kind === 'strings' ? all : {}) }
    const answer = side.run(code, scope).then((given) => form(given, side))
    // Only a sum may fail, if the key holds no number.
    answers.push([command ?? code, name, await (/^H?INCRBY/.test(code) ? outcome(answer) : answer)])
  }
  for (const [at, step] of steps.entries()) await take(step, `${kind}:missing${at}`, samples[at])
  for (const [at, values] of samples.entries()) {
    const step = kind !== 'strings' && at % 100 === 99 ? removal : steps[values.step % steps.length]
    await take(step, `${kind}:a${values.suffix}`, values)
  }
  return answers
}

export async function checkKeys(comparison: Comparison): Promise<void> {
  for (const [kind, steps] of Object.entries(kinds))
    await comparison.check(`${kind} give the same answers with seed ${testSeed}`, (side) => runSteps(side, kind, steps))

  await comparison.check(
    'a counter keeps its first expiry, and an expired or overdue key is missing',
    async (side) => {
      const { run, isRedis } = side
      const name = 'hits'
      const hit = async (ms) => {
        const hits = await run('INCR name', { name, ms })
        if (isRedis && hits === 1) await run('PEXPIRE name ms', { name, ms })
        return [hits, hours(await run('PTTL name', { name }), side)]
      }
      const seen = [await hit(hourMs), await hit(5 * hourMs)]
      await run('PEXPIRE name ms', { name, ms: 100 })
      await until('the key expires', async () => !(await run('EXISTS name', { name })))
      seen.push(await hit(5 * hourMs))
      await run('PEXPIRE name ms', { name, ms: -1 })
      return [...seen, hours(await run('PTTL name', { name }), side)]
    },
    [[1, 1], [2, 1], [1, 5], undefined],
  )

  await comparison.check(
    'concurrent callers pop each item once, and lose no point of a score',
    async ({ run }) => {
      const twenty = (call) => Promise.all(Array.from({ length: 20 }, (_, n) => call(n)))
      await twenty((n) => run('RPUSH name value', { ...named('work'), value: String(n) }))
      const popped = await twenty(() => run('LPOP name', named('work')))
      const board = { ...named('board'), member: 'ada', by: 1, last: 9 }
      await twenty(() => run('ZINCRBY name by member', board))
      return [
        new Set(popped.filter(Boolean)).size,
        await run('ZSCORE name member', board),
        await run('ZREVRANGE name 0 last', board),
      ]
    },
    [20, '20', ['ada']],
  )
}
