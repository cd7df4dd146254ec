/** Checks "parts have owners": every upload is either pending, or holds the base or an unfolded update of a document. */
import { uploadPurposes } from '../../../../execution/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Report } from '../checker.ts'
import type { DocumentListener, LoggedDocument } from './log.ts'

export class PartsHaveOwners implements DocumentListener {
  readonly property = 'parts have owners'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  settled({ documents }: Machine, live: Iterable<LoggedDocument>): void {
    // The machines of older releases have no uploads.
    const { uploads } = documents as Partial<Machine['documents']>
    if (uploads === undefined) return
    const attached = [...uploads.all()].filter((one) => !uploads.isPending(one))
    const orphans = new Set(
      attached.filter(({ purpose }) => purpose === uploadPurposes.merge || purpose === uploadPurposes.fold),
    )
    for (const { name } of orphans.size === 0 ? [] : live) {
      const head = documents.find(name)
      for (const entry of head === undefined ? [] : [head.base, ...(head.tail?.updates ?? [])]) {
        const upload = uploads.of(entry)
        if (upload !== undefined) orphans.delete(upload)
      }
    }
    for (const { upload } of orphans) this.report(`the parts of upload ${upload} belong to no document`)
  }
}
