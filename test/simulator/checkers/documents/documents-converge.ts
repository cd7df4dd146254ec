/**
 * Checks "documents converge": every update that the log accepts applies to the logged document. Once editing has
 * stopped, all copies must equal the logged document; the workload calls `difference` to verify that.
 */
import { equalValues } from '../../../../base/index.ts'
import type { Value, ValueMap } from '../../../../base/index.ts'
import type { DocumentValues, LiveDocument } from '../../../../src/api/index.ts'
import type { Report } from '../checker.ts'
import type { DocumentListener, DocumentLog, LoggedDocument } from './log.ts'
import { changesIn, contentOf } from './change-markers.ts'

export class DocumentsConverge implements DocumentListener {
  readonly property = 'documents converge'
  private readonly log: DocumentLog
  private readonly report: Report

  constructor(log: DocumentLog, report: Report) {
    this.log = log
    this.report = report
  }

  merged({ name }: LoggedDocument, revision: number, problem: string | undefined): void {
    if (problem !== undefined) this.report(`the log took an update of ${name} at ${revision}, but ${problem}`)
  }

  /** Describes how an open document differs from the logged one. Returns undefined if they are equal. */
  difference(note: LiveDocument): string | undefined {
    const { key, open, createRevision } = note
    if (open > 0) return `${open} changes of ${key} are open`
    const logged = this.log.live.get(key)
    if (createRevision !== (logged?.created ?? 0)) {
      return `${key} is that of revision ${createRevision}, and in the log that of ${logged?.created ?? 0}`
    }
    if (logged === undefined || contentOf(note) === contentOf(logged.doc)) return undefined
    return `${key} differs from the log: ${differing(note, logged.doc)}`
  }
}

/** Describes the difference for a failure message. */
function differing(here: DocumentValues, there: DocumentValues): string {
  const mine = changesIn(here)
  const theirs = changesIn(there)
  const missing = theirs.filter((change) => !mine.includes(change))
  const more = mine.filter((change) => !theirs.includes(change))
  if (missing.length + more.length > 0) return `it lacks [${missing.join(' ')}] and has [${more.join(' ')}] in addition`
  const [one, other] = [here.value(), there.value()] as [ValueMap, ValueMap]
  const names = [...new Set([...Object.keys(one), ...Object.keys(other)])]
  return names
    .filter((name) => !equalValues(one[name] ?? null, other[name] ?? null))
    .map((name) => `${name} is ${shown(one[name])} instead of ${shown(other[name])}`)
    .join(', ')
}

const shown = (value: Value | undefined): string =>
  JSON.stringify(value, (_key, one: unknown) => (typeof one === 'bigint' ? Number(one) : one))
