/**
 * Renders the tables of the lock benchmark: the median and range over the rounds, and our ratios to the other systems.
 */
import { markdownTable } from '../harness/markdown.ts'
import { ratioRange, spread } from '../harness/spread.ts'

/** Figures of one round of one system. */
export type Figures = Readonly<Record<string, number>>

/** All rounds of one measure, by system; ours first. */
export type Rounds = ReadonlyMap<string, readonly Figures[]>

/** One row a system. `columns` name figures and their titles. */
export function roundsTable(measure: string, rounds: Rounds, columns: Readonly<Record<string, string>>): string {
  const head = [measure, ...Object.values(columns)]
  const rows = [...rounds].map(([system, figures]) => [
    system,
    ...Object.keys(columns).map((column) => spread(figures.map((one) => one[column] ?? Number.NaN))),
  ])
  return markdownTable(head, rows)
}

/** The ratios of our figures to each other system's. */
export function ratiosTable(measure: string, rounds: Rounds, columns: Readonly<Record<string, string>>): string {
  const [ours, ...others] = [...rounds]
  if (ours === undefined || others.length === 0) return ''
  const rows = others.map(([system, figures]) => [
    `${ours[0]} to ${system}`,
    ...Object.keys(columns).map((column) => {
      const of = (all: readonly Figures[]): number[] => all.map((one) => one[column] ?? Number.NaN)
      return spread(ratioRange(of(ours[1]), of(figures)), 'x')
    }),
  ])
  return markdownTable([measure, ...Object.values(columns)], rows)
}
