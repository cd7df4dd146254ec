/** The simulator's coverage table: counts how often runs have reached each of a list of situations (rows). */
import { type Exempt, type Exemption, exemptions } from './exemptions.ts'
import { coverageRows } from './rows.ts'
import type { CoverageRow } from './rows.ts'

/** From this many runs on, no row may be zero. */
export const coverageRunsMin = 300

/**
 * The same for BFT. Its runs are short, and disks are damaged only in runs with fewer Byzantine members than the
 * cluster tolerates.
 */
export const bftCoverageRunsMin = 2_000

/** The least fraction of operations that many runs must answer. With fewer answers, the faults would prevent the tests themselves. */
export const successRateMin = 0.6

const rowOf = (exemption: Exemption): string => `exempt: ${exemption}`

/** Exemptions are counted with the rows, but their names are no part of the public types, so they may change. */
export const countedRows: readonly string[] = [...coverageRows, ...exemptions.map(rowOf)]
const positions: ReadonlyMap<string, number> = new Map(countedRows.map((row, at) => [row, at]))

/** Counts by row. */
export class Coverage {
  private readonly counts: number[] = countedRows.map(() => 0)

  /** Notes that a row was reached. */
  hit(row: CoverageRow, times = 1): void {
    const at = positions.get(row) as number
    this.counts[at] = (this.counts[at] as number) + times
  }

  /** How often a row was reached. */
  count(row: CoverageRow): number {
    return this.counts[positions.get(row) as number] as number
  }

  /** Adds the counts of other runs, in the form of {@link list}. Unknown rows are left out. */
  add(list: CoverageList): void {
    for (const [row, times] of Object.entries(list)) {
      const at = positions.get(row)
      if (at !== undefined) this.counts[at] = (this.counts[at] as number) + times
    }
  }

  /** The counts of all reached rows, in a form that can be saved. */
  list(): CoverageList {
    const all = countedRows.map((row, at) => [row, this.counts[at] as number] as const)
    return Object.fromEntries(all.filter(([, times]) => times > 0))
  }

  /** Returns the rows that were never reached. */
  missing(rows: readonly CoverageRow[] = coverageRows): CoverageRow[] {
    return rows.filter((row) => this.count(row) === 0)
  }

  /** A table of these rows as lines of text. */
  table(rows: readonly CoverageRow[] = coverageRows): string[] {
    return tableOf(this.list(), rows)
  }
}

function tableOf(list: CoverageList, rows: readonly string[]): string[] {
  const width = Math.max(...rows.map((row) => row.length))
  return rows.map((row) => `${row.padEnd(width)} ${String(list[row] ?? 0).padStart(9)}`)
}

/** Counts by row; zeros are left out. */
export type CoverageList = Readonly<Record<string, number>>

/** Returns the function with which checkers count their exemptions in this coverage. */
export function exemptIn(coverage: Coverage): Exempt {
  return (exemption) => {
    coverage.add({ [rowOf(exemption)]: 1 })
    return true
  }
}

/** How often each of these exemptions was used, as lines of text. */
export function exemptionTable(coverage: Coverage, names: readonly Exemption[]): string[] {
  return tableOf(coverage.list(), names.map(rowOf))
}

/** Adds the exemptions that were used in one coverage to another, and leaves the other rows out. */
export function addExemptions(to: Coverage, from: Coverage): void {
  to.add(Object.fromEntries(Object.entries(from.list()).filter(([row]) => row.startsWith('exempt: '))))
}
