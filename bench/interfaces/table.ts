/** Times the calls of one interface on several systems in turn, and prints their table. */
import { markdownTable, significant } from '../harness/markdown.ts'
import { median } from '../harness/spread.ts'
import type { TimedCall } from './timing.ts'

export interface Column {
  readonly title: string
  /** Times the call with this index. */
  time(call: number, size: number, name: string): Promise<number>
}

let names = 0

export function columnOf<Subject>(title: string, calls: readonly TimedCall<Subject>[], subject: Subject): Column {
  return { title, time: async (call, size, name) => (await calls[call]?.time(subject, size, name)) ?? Number.NaN }
}

/** The first column is this build. */
export async function printTable(
  title: string,
  calls: readonly Pick<TimedCall<unknown>, 'title' | 'usualSize'>[],
  columns: readonly Column[],
  rounds: number,
): Promise<void> {
  const rows: string[][] = []
  for (const [at, call] of calls.entries()) {
    const cells: string[] = []
    for (const size of [call.usualSize, 10 * call.usualSize]) {
      const [ours = Number.NaN, ...others] = await mediansMs(columns, at, size, rounds)
      cells.push(significant(ours), ...others.map((theirs) => `${significant(ours / theirs)}x`))
    }
    rows.push([call.title.replace('N', call.usualSize.toLocaleString('en-US')), ...cells])
    process.stderr.write(`${title}: ${rows.at(-1)?.join('  ')}\n`)
  }
  const peers = columns.slice(1).map((column) => column.title)
  console.log(`\n${markdownTable([title, 'ms', ...peers, 'ten times that, ms', ...peers], rows)}`)
}

/** Round 0 only warms the systems up. */
async function mediansMs(columns: readonly Column[], call: number, size: number, rounds: number): Promise<number[]> {
  const times = new Map(columns.map((column) => [column, [] as number[]]))
  for (let round = 0; round <= rounds; round++) {
    for (const column of round % 2 === 0 ? columns : columns.toReversed()) {
      const ms = await column.time(call, size, `call-${names++}-`)
      if (round > 0) times.get(column)?.push(ms)
    }
  }
  return [...times.values()].map(median)
}
