/** A limit for a figure, and the way by which a benchmark hands that figure to `npm run bench -- budgets`. */
import { appendFileSync } from 'node:fs'
import { median } from './spread.ts'

type Unit = 'x' | '%' | '/s' | 'ms' | 's' | 'KiB' | 'MiB' | 'MB' | 'files' | 'times'

export interface Budget {
  /** As it stands in the table; no two of a group have the same. */
  readonly name: string
  readonly bound: 'at least' | 'at most' | 'below'
  readonly limit: number
  readonly unit: Unit
  /** What the figure is a ratio to, or lies above. */
  readonly peer?: string
  /**
   * For ratios of pairs that are expected at the limit itself: so many standard errors of their mean count as noise.
   */
  readonly standardErrors?: number
}

/** What was measured for a budget, in its unit. */
export interface Reading {
  readonly name: string
  /** One for each round. */
  readonly values: readonly number[]
  /** Such as the figures that a ratio was formed of. */
  readonly remark: string
}

/** The variable that names the file for readings, which has one as JSON on each line. */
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

/** Whether the median of the rounds keeps the limit. What is no number keeps none. */
export function isKept({ bound, limit }: Budget, values: readonly number[]): boolean {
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
 * Hands a figure over if `npm run bench -- budgets` has started this process. Returns limit and outcome, for the benchmark's own
 * table.
 */
export function record(budget: Budget, values: readonly number[], remark = ''): string {
  const path = process.env[readingsVariable]
  const reading: Reading = { name: budget.name, values, remark }
  if (path !== undefined) appendFileSync(path, `${JSON.stringify(reading)}\n`)
  return `${limitText(budget)}: ${isKept(budget, values) ? 'met' : 'MISSED'}`
}
