/**
 * Checks the secrecy of draws (the random beacon): no member makes a partial signature for a name before the name is
 * committed, and no secret of an earlier round remains on a disk.
 */
import { equalBytes, latin1 } from '../../../../base/index.ts'
import type { Report } from '../checker.ts'
import type { DrawLog } from './log.ts'

export class NoPartBeforeCommit {
  private readonly log: Pick<DrawLog, 'has'>
  private readonly report: Report

  constructor(log: Pick<DrawLog, 'has'>, report: Report) {
    this.log = log
    this.report = report
  }

  /** A member makes its partial signatures for these names. */
  signs(node: string, names: readonly string[]): void {
    for (const name of names) if (!this.log.has(name)) this.report(`${node} signs ${name}, which is not in the log`)
  }
}

export class SecretsAreErased {
  private readonly secrets = new Map<string, Map<string, Uint8Array>>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  /** Records a share or a round's seed that a member has held. */
  had(node: string, secret: Uint8Array): void {
    const known = this.secrets.get(node) ?? new Map<string, Uint8Array>()
    this.secrets.set(node, known.set(latin1(secret), secret))
  }

  /**
   * Searches a member's files for old secrets. Call it some time after the member has seen the last round end.
   * `present` is the current share, which it may keep.
   */
  search(node: string, files: ReadonlyMap<string, Uint8Array>, present: Uint8Array | undefined): void {
    const old = [...(this.secrets.get(node) ?? [])].filter(([, one]) => !(present && equalBytes(one, present)))
    for (const [path, bytes] of files) {
      const content = latin1(bytes)
      if (old.some(([secret]) => content.includes(secret))) this.report(`${node} has an old share or seed in ${path}`)
    }
  }
}
