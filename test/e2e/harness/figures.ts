/**
 * Records the durations, rates and memory use that a scenario measures. They depend on the machine, so they fail no
 * check here. `npm run bench -- budgets` runs the scenario on an idle machine and compares them with their budgets.
 */
import { record, withUnit } from '../../../bench/harness/budget.ts'
import type { Budget } from '../../../bench/harness/budget.ts'

const worst = new Map<Budget, number>()

/** Records a figure in the budget's unit, and returns it as text. Of several figures for one budget the worst counts. */
export function recordFigure(budget: Budget, figure: number, remark = ''): string {
  const before = worst.get(budget)
  if (before === undefined || (budget.bound === 'at least' ? figure < before : figure > before)) {
    worst.set(budget, figure)
    record(budget, [figure], remark)
  }
  return withUnit(figure.toFixed(Number.isInteger(figure) || figure >= 100 ? 0 : 1), budget.unit)
}
