/** Compares benchmark readings with their budgets, and produces the report's rows with a verdict each. */
import { isWithinBudget, limitText, withUnit } from '../harness/budget.ts'
import type { Budget, Reading } from '../harness/budget.ts'
import { formatCount } from '../harness/markdown.ts'
import { median } from '../harness/spread.ts'

const verdicts = ['within', 'over', 'failed', 'not measured'] as const

export interface Row {
  readonly name: string
  readonly figure: string
  readonly limit: string
  readonly peer: string
  readonly verdict: (typeof verdicts)[number]
  readonly remark: string
}

/** Paired runs with more relative noise than this cannot rule out a regression. */
const noiseMax = 0.1

/**
 * Returns the geometric mean of the ratios, and its noise: `standardErrors` standard errors as a fraction of the mean.
 */
export function meanOf(ratios: readonly number[], standardErrors: number): { mean: number; noise: number } {
  const logs = ratios.map(Math.log)
  const middle = logs.reduce((sum, one) => sum + one, 0) / logs.length
  const variance = logs.reduce((sum, one) => sum + (one - middle) ** 2, 0) / (logs.length - 1)
  return { mean: Math.exp(middle), noise: Math.expm1(standardErrors * Math.sqrt(variance / logs.length)) }
}

/** A row without a figure. */
export function emptyRow(budget: Budget, verdict: Row['verdict'], remark: string): Row {
  return { name: budget.name, figure: '', limit: limitText(budget), peer: budget.peer ?? '', verdict, remark }
}

export function evaluate(budget: Budget, { values, remark }: Reading): Row {
  if (values.length === 0 || !values.every(Number.isFinite))
    return emptyRow(budget, 'failed', 'the figure is no number')
  if (budget.standardErrors !== undefined) return evaluatePairs(budget, meanOf(values, budget.standardErrors), remark)
  const [lowest, highest] = [Math.min(...values), Math.max(...values)]
  const range = lowest === highest ? '' : ` (${digits(lowest)} to ${digits(highest)})`
  const figure = withUnit(digits(median(values)), budget.unit) + range
  return { ...emptyRow(budget, isWithinBudget(budget, values) ? 'within' : 'over', remark), figure }
}

function evaluatePairs(budget: Budget, { mean, noise }: ReturnType<typeof meanOf>, remark: string): Row {
  if (!Number.isFinite(noise)) return emptyRow(budget, 'failed', 'too few pairs to tell their noise')
  const figure = `${withUnit(digits(mean), budget.unit)} ±${(100 * noise).toFixed(1)} %`
  const best = budget.bound === 'at least' ? mean * (1 + noise) : mean / (1 + noise)
  if (!isWithinBudget(budget, [best])) return { ...emptyRow(budget, 'over', remark), figure }
  const worst = budget.bound === 'at least' ? mean / (1 + noise) : mean * (1 + noise)
  if (noise > noiseMax && !isWithinBudget(budget, [worst]))
    return { ...emptyRow(budget, 'not measured', 'too noisy to tell'), figure }
  return { ...emptyRow(budget, 'within', remark), figure }
}

/** Four digits, so that a figure close to its limit shows on which side it is; ratios have two decimals at least. */
function digits(value: number): string {
  return Math.abs(value) >= 1000 ? formatCount(value) : String(Number(value.toPrecision(value < 10 ? 3 : 4)))
}

/** The result of one measuring command. */
export interface Outcome {
  readonly readings: readonly Reading[]
  /** Why the command failed, if it did. */
  readonly failure?: string
}

/**
 * A budget without a reading counts as failed. A failed command gets a row of its own, unless another row has failed
 * already.
 */
export function rowsOf(budgets: readonly Budget[], { readings, failure }: Outcome): Row[] {
  const rows = budgets.map((budget) => {
    const reading = readings.findLast(({ name }) => name === budget.name)
    return reading === undefined ? emptyRow(budget, 'failed', failure ?? 'no figure came') : evaluate(budget, reading)
  })
  if (failure === undefined || rows.some(({ verdict }) => verdict === 'failed')) return rows
  return [...rows, { name: 'the run itself', figure: '', limit: '', peer: '', verdict: 'failed', remark: failure }]
}

/** The last line of a run, and its exit code. */
export function summaryOf(rows: readonly Row[]): { readonly text: string; readonly exitCode: number } {
  const count = (verdict: Row['verdict']): number => rows.filter((row) => row.verdict === verdict).length
  const text = verdicts.map((verdict) => `${count(verdict)} ${verdict}`).join(', ')
  return { text, exitCode: count('over') + count('failed') > 0 ? 1 : 0 }
}
