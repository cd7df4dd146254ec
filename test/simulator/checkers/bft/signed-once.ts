/**
 * Checks "members sign once": in one view an honest BFT member votes for at most one block, and never both to finalize
 * it and to skip the view. A member that forgot a vote in a crash would violate this.
 */
import type { Vote } from '../../../../consensus/simplex/index.ts'
import type { Checker, Report } from '../checker.ts'

/** Compares the votes that honest members send. */
export class SignedOnce implements Checker {
  readonly property = 'members sign once'
  private readonly votes = new Map<string, string>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  voted(node: string, { epoch, hash, kind, view }: Vote): void {
    // Votes that must not conflict share a key: one key for the block, and one for the decision to finalize or skip.
    const what = kind === 'notarize' ? 'block' : 'decision'
    // The next epoch reuses the view numbers that follow the end of an epoch.
    const key = `${node} ${what} ${epoch} ${view}`
    const before = this.votes.get(key)
    if (before === undefined) this.votes.set(key, `${kind}${hash}`)
    else if (before !== `${kind}${hash}`) this.report(`${node} has signed two votes about the ${what} of view ${view}`)
  }
}
