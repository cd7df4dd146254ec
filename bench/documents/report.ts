/** Renders the tables of the document benchmark: the figures of each system, and whether ours meet their budgets. */
import { record } from '../harness/budget.ts'
import type { Budget } from '../harness/budget.ts'
import { markdownTable, significant } from '../harness/markdown.ts'
import { median, ratioRange, spread } from '../harness/spread.ts'
import type { PeerName } from './names.ts'

/** One figure of each peer, round by round. */
export type Rounds = ReadonlyMap<PeerName, readonly number[]>

/** A row of figures. */
export interface Line {
  readonly title: string
  readonly rounds: Rounds
}

/** A budget for our documents, relative to another system in the same rounds. */
export interface Goal {
  readonly budget: Budget
  readonly rounds: Rounds
  readonly against: PeerName
}

/** One row a figure, one column a peer: `median (lowest-highest)`. */
export function figureTable(names: readonly PeerName[], lines: readonly Line[]): string {
  const rows = lines.map(({ title, rounds }) => [title, ...names.map((name) => cell(rounds.get(name)))])
  return markdownTable(['', ...names], rows)
}

function cell(values: readonly number[] | undefined): string {
  return values === undefined ? '' : spread(values)
}

export function goalTable(goals: readonly Goal[]): string {
  const rows = goals.flatMap(({ budget, rounds, against }) => {
    const theirs = rounds.get(against)
    if (theirs === undefined) return []
    const ours = rounds.get('nitrostate') ?? []
    const ratios = ratioRange(ours, theirs)
    const unit = budget.bound === 'at least' ? '/s' : ' ms'
    const remark = `${significant(median(ours))} to ${significant(median(theirs))}${unit}`
    return [[`${budget.name}, to ${against}`, spread(ratios, 'x'), record(budget, ratios, remark)]]
  })
  return markdownTable(['nitrostate', 'measured', 'goal'], rows)
}
