import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { runCommand } from '../../bench/budgets/command.ts'
import { groups } from '../../bench/budgets/groups.ts'
import { evaluate, meanOf, rowsOf, summaryOf } from '../../bench/budgets/verdicts.ts'
import * as limits from '../../bench/budgets/limits.ts'
import { unwantedOf } from '../../bench/budgets/loaded-files.ts'
import { loads } from '../../bench/etcd/loads.ts'
import { atLeast, atMost, below, readingsVariable, record } from '../../bench/harness/budget.ts'
import type { Budget, Reading } from '../../bench/harness/budget.ts'

const time = atMost(40, 'ms', 'time')
const rate = atLeast(2, 'x', 'rate', 'peer')
const reading = ({ name }: Budget, ...values: number[]): Reading => ({ name, values, remark: '' })
const verdict = (budget: Budget, ...values: number[]): string => evaluate(budget, reading(budget, ...values)).verdict

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'budgets-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return join(directory, 'step')
}

describe('a figure', () => {
  test('at its limit is within, unless it has to be below', () => {
    expect([verdict(time, 40), verdict(time, 40.01)]).toEqual(['within', 'over'])
    expect([verdict(rate, 2), verdict(rate, 1.99)]).toEqual(['within', 'over'])
    expect([59.9, 60].map((mb) => verdict(below(60, 'MB', 'size'), mb))).toEqual(['within', 'over'])
  })

  test('is the median of its rounds, and stands beside its range, limit and peer', () => {
    expect([verdict(time, 10, 41, 42), verdict(time, 900, 39, 38)]).toEqual(['over', 'within'])
    const row = evaluate(rate, reading(rate, 3, 1.5, 2.25))
    expect(row).toMatchObject({ figure: '2.25x (1.5 to 3)', limit: 'at least 2x', peer: 'peer' })
  })

  test('that is no number has failed', () => {
    expect([verdict(time), verdict(time, 1, 2, Number.NaN), verdict(rate, Infinity)]).toEqual(Array(3).fill('failed'))
  })
})

describe('pairs', () => {
  const speed = { ...atLeast(1, 'x', 'speed'), standardErrors: 2 }
  const cost = { ...atMost(1, 'x', 'cost'), standardErrors: 2 }
  /** Ten ratios, each `factor` above or below the mean: two standard errors are two thirds of that. */
  const around = (mean: number, factor: number): number[] =>
    Array.from({ length: 10 }, (_, at) => (at % 2 === 0 ? mean * factor : mean / factor))

  test('have a geometric mean, so that twice as fast and half as fast cancel out', () => {
    const { mean, noise } = meanOf(around(1, 2), 2)
    expect(mean).toBeCloseTo(1)
    expect(noise).toBeCloseTo(2 ** (2 / 3) - 1)
  })

  test('are over only when they are beyond the limit by more than their noise', () => {
    expect([0.97, 0.95].map((mean) => verdict(speed, ...around(mean, 1.06)))).toEqual(['within', 'over'])
    expect([1.03, 1.05].map((mean) => verdict(cost, ...around(mean, 1.06)))).toEqual(['within', 'over'])
    expect(verdict(speed, ...around(0.97, 1.01))).toBe('over')
    expect(evaluate(speed, reading(speed, ...around(0.97, 1.06))).figure).toBe('0.97x ±4.0 %')
  })

  test('do not pass by being noisy or few', () => {
    const noisy = [0.5, 0.9, 2].map((mean) => verdict(speed, ...around(mean, 1.5)))
    expect(noisy).toEqual(['over', 'not measured', 'within'])
    expect(verdict(speed, 1.2)).toBe('failed')
  })
})

describe('a run', () => {
  test('keeps the figures that came before a command broke off, and has failed in the others', () => {
    const rows = rowsOf([time, rate], { readings: [reading(time, 1)], failure: 'ended with 1' })
    expect(rows).toMatchObject([{ verdict: 'within' }, { verdict: 'failed', remark: 'ended with 1' }])
    expect(rowsOf([time], { readings: [] })).toMatchObject([{ verdict: 'failed' }])
  })

  test('has failed if a command ends badly after its last figure', () => {
    const rows = rowsOf([time], { readings: [reading(time, 1)], failure: 'ended with 1' })
    expect(summaryOf(rows)).toEqual({ text: '1 within, 0 over, 1 failed, 0 not measured', exitCode: 1 })
  })

  test('ends with 1 for a figure that is over, and with 0 for one that was not measured', () => {
    const [within, over] = [evaluate(time, reading(time, 1)), evaluate(time, reading(time, 41))]
    expect(summaryOf([within, over]).exitCode).toBe(1)
    expect(summaryOf([within, { ...over, verdict: 'not measured' }]).exitCode).toBe(0)
  })
})

describe('a command', () => {
  const never = new AbortController().signal

  test('hands over what it has recorded, and how it ended', async () => {
    const path = scratch()
    vi.stubEnv(readingsVariable, path)
    onTestFinished(() => void vi.unstubAllEnvs())
    expect(record(time, [41])).toBe('at most 40 ms: MISSED')
    const script = `cat ${path} >> "$${readingsVariable}"; echo broken >&2; exit 3`
    const outcome = await runCommand(['sh', '-c', script], { path, signal: never })
    expect(outcome).toMatchObject({ readings: [reading(time, 41)], failure: `ended with 3: see ${path}.log` })
    expect(readFileSync(`${path}.log`, 'utf8')).toBe('broken\n')
  })

  test('that is not there, or is cut off, has failed', async () => {
    const path = scratch()
    expect((await runCommand([`${path}.none`], { path, signal: never })).failure).toContain('ENOENT')
    const cut = await runCommand(['tail', '-f', '/dev/null'], { path, signal: AbortSignal.abort() })
    expect(cut.failure).toContain('was cut off')
  })
})

test('every limit is in one group, under a name of its own', () => {
  const leavesOf = (value: unknown): unknown[] => {
    if (typeof value !== 'object' || value === null) return []
    return 'limit' in value
      ? [value]
      : [...(value instanceof Map ? value.values() : Object.values(value))].flatMap(leavesOf)
  }
  const listed = Object.values(groups).map((steps) => steps.flatMap(({ budgets }) => budgets))
  expect(leavesOf(limits)).toContain(limits.streams.get('consume'))
  expect(leavesOf(limits).filter((budget) => listed.flat().filter((one) => one === budget).length !== 1)).toEqual([])
  for (const budgets of listed) expect(new Set(budgets.map(({ name }) => name)).size).toBe(budgets.length)
  expect(loads.map(({ title }) => title)).toEqual(expect.arrayContaining([...limits.againstRelease.keys()]))
})

test('files of guests are found among those that were loaded, and a recording without the engine is refused', () => {
  const root = mkdtempSync(join(tmpdir(), 'nitrostate-chunks-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const sources = ['src/node/node', 'src/platform/gateway/etcd/kv', 'src/replica/simplex-code', 'net/sockets/tls']
  mkdirSync(join(root, 'dist'))
  writeFileSync(join(root, 'dist/chunk.js'), sources.map((path) => `// ${path}.ts\nrun();\n`).join(''))
  const urls = ['node:fs', `${root}/node_modules/@peculiar/asn1-x509/index.js`, `file://${root}/dist/chunk.js`]
  expect(unwantedOf(urls, root)).toMatchObject({
    guests: ['src/platform/gateway/etcd/kv.ts'],
    certificates: ['node_modules/@peculiar/asn1-x509/index.js', 'net/sockets/tls.ts'],
    bft: [],
  })
  expect(() => unwantedOf(urls, '/elsewhere')).toThrow('no file of the engine')
})
