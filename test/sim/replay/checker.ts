/** Checks "replays keep answers": no member finishes an entry in which an acknowledged call had another outcome. */
import type { Checker, Report } from '../../simulator/checkers/checker.ts'

interface Run {
  readonly id: number
  readonly result: number
  readonly stored: number
}

export class ReplaysKeepAnswers implements Checker {
  readonly property = 'replays keep answers'
  /** The results that clients got, by the id of the call. Unchanged code stores the same number. */
  readonly answers = new Map<number, number>()
  /** The runs in each member's open entry. */
  private readonly runs = new Map<string, readonly Run[]>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  ran(node: string, run: Run): void {
    this.runs.set(node, [...(this.runs.get(node) ?? []), run])
  }

  applied(node: string): void {
    for (const { id, result, stored } of this.runs.get(node) ?? []) {
      const answer = this.answers.get(id)
      if (answer === undefined || (answer === result && answer === stored)) continue
      this.report(`call ${id} was answered with ${answer}, but on ${node} it returns ${result} and stores ${stored}`)
    }
    this.runs.delete(node)
  }

  down(node: string): void {
    this.runs.delete(node)
  }
}
