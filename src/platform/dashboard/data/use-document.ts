/** A dashboard hook that keeps a collaborative document open while it is displayed. */
import type { DocumentChanges, LiveDocument } from '../../../api/index.ts'
import { pause, useLive } from '../components/live.ts'
import type { Live } from '../components/live.ts'
import { renderIntervalMs } from '../components/render-throttle.ts'
import { rowsPerPage } from '../components/table.tsx'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { fieldsOf } from './fields.ts'
import type { DocField } from './fields.ts'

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
  return useLive<DocumentView>(
    async ({ signal, show }) => {
      if (!mayRead) return
      const doc = await store.doc(name, { ...committed, signal })
      const close = (): void => void doc.close().catch(() => undefined)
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
        doc.change(run)
        void settled()
      }
      // Polls instead of awaiting receipts: awaited changes are sent one by one, and keystrokes should be batched.
      let isWaiting = false
      const settled = async (): Promise<void> => {
        if (isWaiting) return
        isWaiting = true
        while (doc.open > 0 && !signal.aborted) await pause(renderIntervalMs, signal)
        isWaiting = false
        again()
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
