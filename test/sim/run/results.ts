/**
 * Sums up the results of many simulation seeds, and stores them in a file so that an interrupted command can resume.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import {
  Coverage,
  bftCoverageRunsMin,
  countedRows,
  coverageRunsMin,
  successRateMin,
} from '../../simulator/coverage-table/coverage.ts'
import { rowsOf } from '../../simulator/coverage-table/protocol-rows.ts'
import type { MeshFacts } from '../mesh/runs.ts'
import type { SeedResult } from './worker.ts'

interface Header {
  readonly from: number
  readonly rows: readonly string[]
}

/** A line of the file: a result whose coverage is a list of counts, in the order of the header's rows. */
type Line = Omit<SeedResult, 'coverage'> & { readonly counts: readonly number[] }

/** Sums of many runs. */
export class Results {
  readonly from: number
  readonly done = new Set<number>()
  readonly meshes: MeshFacts[] = []
  readonly failed: SeedResult[] = []
  readonly coverage = new Coverage()
  virtualMs = 0
  cpuMs = 0
  operations = 0
  answers = 0
  private readonly hashes = new Map<number, string>()
  private readonly file: string | undefined
  private readonly rows: readonly string[]
  private readonly kind: Parameters<typeof rowsOf>[0]

  /** Resumes from `file` if it exists; otherwise creates it with `from` as the first seed. */
  constructor(file: string | undefined, from: number, kind: Parameters<typeof rowsOf>[0] = 'raft') {
    this.kind = kind
    this.file = file
    const lines = file !== undefined && existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
    const header: Header = lines[0] === undefined ? { from, rows: countedRows } : (JSON.parse(lines[0]) as Header)
    this.from = header.from
    this.rows = header.rows
    if (file !== undefined && lines.length === 0) writeFileSync(file, `${JSON.stringify(header)}\n`)
    for (const line of lines.slice(1, -1)) {
      const { counts, ...rest } = JSON.parse(line) as Line
      this.sum({ ...rest, coverage: Object.fromEntries(counts.map((count, at) => [header.rows[at] ?? '', count])) })
    }
    // The next result must not be joined to a last line that was cut off.
    if (file !== undefined && lines.length > 1) truncateSync(file, Buffer.byteLength(lines.slice(0, -1).join('\n')) + 1)
  }

  add(result: SeedResult): void {
    this.sum(result)
    if (this.file === undefined) return
    const { coverage, ...rest } = result
    const line: Line = { ...rest, counts: this.rows.map((row) => coverage[row] ?? 0) }
    appendFileSync(this.file, `${JSON.stringify(line)}\n`)
  }

  private sum(result: SeedResult): void {
    if (result.mesh !== undefined) this.meshes.push(result.mesh)
    this.done.add(result.seed)
    this.hashes.set(result.seed, result.hash)
    this.virtualMs += result.virtualMs
    this.cpuMs += result.cpuMs
    this.operations += result.operations
    this.answers += result.answers
    this.coverage.add(result.coverage)
    if (result.violations.length > 0) this.failed.push(result)
  }

  /**
   * One hash over all traces. It is the same for the same seeds on every machine and Node version, in any order of
   * runs.
   */
  hash(): string {
    const inOrder = [...this.hashes].toSorted(([one], [other]) => one - other)
    return createHash('sha256').update(JSON.stringify(inOrder)).digest('hex').slice(0, 16)
  }

  /** How often each situation was reached. */
  table(): string[] {
    return this.coverage.table(rowsOf(this.kind))
  }

  /** Describes the failures of the runs as a whole: coverage rows never reached, or too few answered operations. */
  shortcomings(): string[] {
    if (this.done.size < (this.kind === 'bft' ? bftCoverageRunsMin : coverageRunsMin)) return []
    const rows = this.coverage.missing(rowsOf(this.kind))
    const rate = this.answers / this.operations
    return [
      ...rows.map((row) => `no run reached: ${row}`),
      ...(rate < successRateMin ? [`only ${Math.round(rate * 100)} % of the operations were answered`] : []),
    ]
  }
}
