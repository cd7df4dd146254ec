/** A test state machine with documents enabled, and writers that produce updates for it. */
import { emptyBytes, fromLatin1, latin1, utf8 } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import {
  decodeDocumentDeleted,
  decodeDocumentState,
  decodeDocuments,
  decodeMergeResult,
  decodeResult,
  documentEventOf,
  encodeDocumentKey,
  encodeDocumentList,
  encodeDocumentRead,
  encodeFoldArgs,
  encodeMergeArgs,
} from '../../execution/index.ts'
import type { DocumentList, DocumentState, FoldArgs, MergeArgs, MergeResult } from '../../execution/index.ts'
import { activateCommand } from '../support/activation.ts'
import { MachineHarness, call, payloadOf } from './harness.ts'
import type { Disk, Options } from './harness.ts'

type Merge = Partial<Omit<MergeArgs, 'key' | 'update'>>

export const merge = (key: string, update: Uint8Array, more: Merge = {}): Uint8Array => {
  const args = { created: 0, fresh: 0, only: 0, lease: 0, ...more, key: utf8(key), update }
  return call('nitro documents', 'merge', encodeMergeArgs(args))
}

export const fold = (key: string, args: Omit<FoldArgs, 'key'>): Uint8Array =>
  call('nitro documents', 'fold', encodeFoldArgs({ key: utf8(key), ...args }))

export const hold = (key: string): Uint8Array => call('nitro documents', 'hold', encodeDocumentKey(utf8(key)))

export class DocumentHarness extends MachineHarness {
  constructor(options: Options = {}, disk: Disk = new Map()) {
    super({ ...options, activate: false }, disk)
    if (this.machine.activation.flagOn(4)) return
    this.run(activateCommand({ programs: [], flags: [1, 2, 3, 4] }))
    this.flush()
  }

  merge(key: string, update: Uint8Array, more: Merge = {}): MergeResult {
    return decodeMergeResult(payloadOf(this.run(merge(key, update, more))))
  }

  /** Runs a command about documents; gives `ok`, or the code and reason of its error. */
  try(command: Uint8Array, wallTime = 0): string {
    const answer = decodeResult(this.apply([command], wallTime)[0] as Uint8Array)
    if (answer.ok) return 'ok'
    const { reason, name } = answer.error.details
    return [answer.error.code, reason ?? name].filter((part) => part !== undefined).join(' ')
  }

  /** Folds all that was merged, as a leader would. */
  fold(key: string, more: (doc: Doc) => void = () => {}): string {
    const { created, revision: upTo } = this.read(key)
    const doc = this.open(key)
    more(doc)
    return this.try(fold(key, { created, upTo, document: doc.encode() }))
  }

  delete(key: string): { readonly revision: number; readonly deleted: boolean } {
    return decodeDocumentDeleted(payloadOf(this.run(call('nitro documents', 'delete', encodeDocumentKey(utf8(key))))))
  }

  read(key: string, after = 0): DocumentState {
    return decodeDocumentState(
      payloadOf(this.machine.query('nitro documents', 'read', encodeDocumentRead(utf8(key), after))),
    )
  }

  list(prefix = '', after = '', limit = 0): DocumentList {
    const args = encodeDocumentList(utf8(prefix), utf8(after), limit)
    return decodeDocuments(payloadOf(this.machine.query('nitro documents', 'list', args)))
  }

  /** Rebuilds the document from its base and updates, as a reader would. */
  open(key: string): Doc {
    let page = this.read(key)
    const document = page.base?.document ?? emptyBytes
    const doc = document.length === 0 ? new Doc({ replica: 1 }) : Doc.decode(document, { replica: 1 })
    for (;;) {
      doc.applyAll(page.updates.map(({ update }) => update))
      const last = page.updates.at(-1)
      if (!page.more || last === undefined) return doc
      page = this.read(key, last.revision)
    }
  }
}

/** A writer that returns the update for each of its edits. */
export class Writer {
  readonly doc: Doc

  constructor(replica: number, wallMs: () => number = () => 0) {
    this.doc = new Doc({ replica, wallMs })
  }

  change(run: (doc: Doc) => void): Uint8Array {
    const update = this.doc.transact(run)
    if (update === undefined) throw new Error('nothing has changed')
    return update
  }

  type(text: string): Uint8Array {
    return this.change((doc) => doc.text('body').insert(doc.text('body').length, text))
  }
}

/** Summarizes the watch events from a revision on. */
export function eventsOf(harness: MachineHarness, from = 1): string[] {
  const events: string[] = []
  harness.machine.visitEvents(
    from,
    (view) => {
      const { kind, revision, createRevision, version, lease } = view
      const key = fromLatin1(view.key)
      const entry =
        kind === 'delete'
          ? undefined
          : { key, value: view.value(), modRevision: revision, createRevision, version, lease }
      const event = documentEventOf({ kind, key, entry, previous: undefined })
      events.push(`${revision} ${event?.type ?? 'nothing'} ${event === undefined ? '' : latin1(event.key)}`)
      return true
    },
    'documents',
  )
  return events
}
