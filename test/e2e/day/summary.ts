/** Formats the summary table of the `day` scenario. */
import type { StepCost } from './day.ts'

/** One row per step: the lines that the user typed, and the seconds that it took on each Node version. */
export function summaryTable(days: ReadonlyMap<string, readonly StepCost[]>): string[] {
  const all = [...days.values()].flat()
  const steps = [...new Map(all.map((effort) => [effort.step, effort.lines]))]
  const seconds = (efforts: readonly StepCost[]): string =>
    efforts.length === 0 ? '-' : `${(efforts.reduce((sum, { ms }) => sum + ms, 0) / 1000).toFixed(1)} s`
  const columns = [...days.values()]
  const rows = [
    ['step', 'lines', ...days.keys()],
    ...steps.map(([step, lines]) => [
      step,
      String(lines),
      ...columns.map((efforts) => seconds(efforts.filter((one) => one.step === step))),
    ]),
    ['the whole day', String(steps.reduce((sum, [, lines]) => sum + lines, 0)), ...columns.map(seconds)],
  ]
  const width = (at: number): number => Math.max(...rows.map((row) => row[at]?.length ?? 0))
  return rows.map((row) =>
    row.map((cell, at) => (at === 0 ? cell.padEnd(width(0)) : cell.padStart(width(at)))).join('  '),
  )
}
