/** A dashboard hook that keeps a collaborative document open while it is displayed. */
import type { DocumentChanges, LiveDocument } from '../../../api/index.ts'
import { useLive } from '../components/live.ts'
import type { Live } from '../components/live.ts'
import { rowsPerPage } from '../components/table.tsx'
import { useUnsavedEdits } from '../components/unsaved.tsx'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { fieldsOf } from './fields.ts'
import type { DocField } from './fields.ts'
import { PendingChanges } from './pending-changes.ts'

export interface DocumentView {
  readonly doc: LiveDocument
  readonly fields: readonly DocField[]
  readonly isDeleted: boolean
  /** The error with which the cluster last rejected a change. */
  readonly refusal: unknown
  /** Throws what the change throws. */
  readonly change: (run: (doc: DocumentChanges) => void) => void
}

export const idOf = ({ kind, maps, name }: DocField): string => JSON.stringify([...maps, name, kind])

export function useDocument(name: string, mayRead: boolean): Live<DocumentView> {
  const { store } = useSession().client
  const edits = useUnsavedEdits()
  return useLive<DocumentView>(
    async ({ signal, show }) => {
      if (!mayRead) return
      const doc = await store.doc(name, { ...committed, signal })
      const pending = new PendingChanges(doc, edits)
      const close = (): void => void pending.close().catch(() => undefined)
      if (signal.aborted) return close()
      signal.addEventListener('abort', close)
      let isDeleted = false
      let refusal: unknown
      let fields: readonly DocField[] = []
      const look = (): DocumentView => {
        const found = isDeleted ? [] : fieldsOf(doc, rowsPerPage + 1)
        // A document omits empty texts, but a user who has just emptied one must be able to keep typing.
        const emptied = fields.filter((one) => one.kind === 'text' && !found.some((other) => idOf(other) === idOf(one)))
        fields = [...found, ...emptied].toSorted((a, b) => (idOf(a) < idOf(b) ? -1 : 1)).slice(0, rowsPerPage + 1)
        return { doc, fields, isDeleted, refusal, change }
      }
      const again = (): void => show(look)
      const change: DocumentView['change'] = (run) => {
        refusal = undefined
        void pending.add(doc.change(run)).then(again)
      }
      doc.on('change', again)
      doc.on('refused', ({ error }) => {
        refusal = error
        again()
      })
      doc.on('deleted', () => {
        isDeleted = true
        again()
      })
      again()
    },
    [store, name, mayRead],
  )
}
