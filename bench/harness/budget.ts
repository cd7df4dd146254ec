/**
 * Defines a performance budget, which is a limit on a measured figure, and lets benchmarks report their figures to `npm
 * run bench -- budgets`.
 */
import { appendFileSync } from 'node:fs'
import { median } from './spread.ts'

type Unit = 'x' | '%' | '/s' | 'ms' | 's' | 'KiB' | 'MiB' | 'MB' | 'files' | 'times'

export interface Budget {
  /** The name shown in the report. It must be unique within its group. */
  readonly name: string
  readonly bound: 'at least' | 'at most' | 'below'
  readonly limit: number
  readonly unit: Unit
  /** The baseline, if the figure is a ratio to something or a difference from it. */
  readonly peer?: string
  /**
   * For paired ratios that are expected to equal the limit: this many standard errors of their mean are tolerated as
   * noise.
   */
  readonly standardErrors?: number
}

/** The measurements for a budget, in its unit. */
export interface Reading {
  readonly name: string
  /** One for each round, or a `ratioRange`. */
  readonly values: readonly number[]
  /** Context for the report, such as the two figures behind a ratio. */
  readonly remark: string
}

/** The environment variable with the path of the readings file, which has one JSON reading per line. */
export const readingsVariable = 'BENCH_READINGS'

const withBound =
  (bound: Budget['bound']) =>
  (limit: number, unit: Unit, name: string, peer?: string): Budget => ({
    name,
    bound,
    limit,
    unit,
    ...(peer === undefined ? {} : { peer }),
  })

export const atLeast = withBound('at least')
export const atMost = withBound('at most')
export const below = withBound('below')

/** Whether the median of the rounds is within the limit. NaN never is. */
export function isWithinBudget({ bound, limit }: Budget, values: readonly number[]): boolean {
  const figure = median(values)
  if (bound === 'at least') return figure >= limit
  return bound === 'below' ? figure < limit : figure <= limit
}

/** `at most 1.2x`, `below 100 MB`. */
export function limitText({ bound, limit, unit }: Budget): string {
  return `${bound} ${withUnit(limit.toLocaleString('en-US', { maximumFractionDigits: 2 }), unit)}`
}

export function withUnit(number: string, unit: Unit): string {
  return unit === 'x' || unit === '/s' ? `${number}${unit}` : `${number} ${unit}`
}

/**
 * Appends a reading to the readings file, if `npm run bench -- budgets` started this process. Returns the limit and the
 * verdict as text for the benchmark's own table.
 */
export function record(budget: Budget, values: readonly number[], remark = ''): string {
  const path = process.env[readingsVariable]
  const reading: Reading = { name: budget.name, values, remark }
  if (path !== undefined) appendFileSync(path, `${JSON.stringify(reading)}\n`)
  return `${limitText(budget)}: ${isWithinBudget(budget, values) ? 'met' : 'MISSED'}`
}
