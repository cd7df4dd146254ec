/** Keeps the figures of each round of the soak, prints them, and records their growth for `npm run bench -- budgets`. */
import { appendFileSync } from 'node:fs'
import type { Budget } from '../../../bench/harness/budget.ts'
import { markdownTable, significant } from '../../../bench/harness/markdown.ts'
import { recordFigure } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { growthOf } from './growth.ts'
import type { Measurement } from './growth.ts'

/** In a shorter run, history, log and caches are still filling up after the first third. */
const meaningfulMinutes = 30

export class Figures {
  private readonly budgets = new Map<string, Budget>()
  private readonly samples: { readonly minutes: number; readonly values: Readonly<Record<string, number>> }[] = []
  private readonly path: string
  private readonly rounds: number

  constructor(path: string, rounds: number) {
    this.path = path
    this.rounds = rounds
  }

  add(minutes: number, measurements: readonly Measurement[]): void {
    for (const { name, budget } of measurements) this.budgets.set(name, budget)
    const sample = { minutes, values: Object.fromEntries(measurements.map(({ name, value }) => [name, value])) }
    this.samples.push(sample)
    appendFileSync(this.path, `${JSON.stringify(sample)}\n`)
  }

  /** Prints the figures after a sixth and after half of the run. */
  printIfDue(report: Report): void {
    if ([this.rounds / 6, this.rounds / 2].includes(this.samples.length)) this.print(report, [], () => [])
  }

  /** Prints the figures with their growth, unless the run was cut short. */
  judge(report: Report): void {
    if (this.samples.length < this.rounds) return
    report.section('figures, and their growth from the middle third of the run to the last')
    let level = 0
    this.print(report, ['growth', 'limit', 'verdict'], (name, budget) => {
      const series = this.samples.flatMap(({ values }) => values[name] ?? [])
      const { percent, isLevel } = growthOf(series, budget)
      if (isLevel) level++
      return [recordFigure(budget, percent, name), `${budget.limit} %`, isLevel ? 'level' : 'GROWS']
    })
    report.note(`${level} of ${this.budgets.size} figures level off.`)
    if (this.samples[this.rounds - 1].minutes < meaningfulMinutes) {
      report.note(`Growth is expected in a run of less than ${meaningfulMinutes} minutes.`)
    }
  }

  private print(report: Report, moreTitles: string[], moreCells: (name: string, budget: Budget) => string[]): void {
    const shown = [6, 2, 1].flatMap((divisor) => this.samples[this.rounds / divisor - 1] ?? [])
    const titles = ['', ...shown.map(({ minutes }) => `${minutes.toFixed(1)} min`), ...moreTitles]
    const rows = [...this.budgets]
      .toSorted(([a], [b]) => a.localeCompare(b))
      .map(([name, budget]) => [name, ...shown.map(({ values }) => cellOf(values[name])), ...moreCells(name, budget)])
    for (const line of markdownTable(titles, rows).split('\n')) report.note(line)
  }
}

function cellOf(value: number | undefined): string {
  if (value === undefined) return ''
  return Number.isInteger(value) ? String(value) : significant(value)
}
