/** The dashboard's read-only view of a Yjs document. */
import type { VNode } from 'preact'
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { Value, ValueMap } from '../../../../base/index.ts'
import type { StoredUpdates } from '../../../api/index.ts'
import type { valuesOf } from '../../gateway/yjs/values.ts'
import { Command } from '../components/action.tsx'
import { pause, useLive } from '../components/live.ts'
import type { Live } from '../components/live.ts'
import { Badge, Loaded, Notice } from '../components/notice.tsx'
import { rowsPerPage } from '../components/table.tsx'
import { committed } from '../session/current-user.ts'
import { useSession } from '../session/session.ts'
import { cliCommand } from './changes.ts'
import { DeleteDocument } from './document-parts.tsx'
import { excerptOf } from './excerpts.ts'

/** The whole document is read each time, so a larger one is read less often: 1 s more for each of these. */
const bytesPerSecond = 512 << 10
const leastPauseMs = 1000

export function YjsDocument({ name, back }: { readonly name: string; readonly back: string }): VNode {
  const live = useYjsValues(name)
  if (isNitroError(live.error, 'DocumentGone')) return <Notice tone="warn">This document was deleted.</Notice>
  const words = cliCommand('doc get', [name])
  return (
    <>
      <div class="row">
        <Badge>Yjs</Badge>
        <span class="hint">Only its editors can change this document.</span>
      </div>
      <Loaded live={live}>{(values) => <Roots roots={Object.entries(values)} />}</Loaded>
      <div class="row">
        <DeleteDocument name={name} back={back}>
          An editor that still has it stores it again when it reconnects.
        </DeleteDocument>
      </div>
      {words !== undefined && <Command words={words} />}
    </>
  )
}

function Roots({ roots }: { readonly roots: readonly (readonly [string, Value])[] }): VNode {
  return (
    <>
      {roots.length === 0 && <p class="empty">This document is empty.</p>}
      {roots.slice(0, rowsPerPage).map(([name, value]) => (
        <div key={name} class="field doc-value" role="group" aria-label={name || 'without a name'}>
          <strong>{name || 'without a name'}</strong>
          <pre>{excerptOf(value)}</pre>
        </div>
      ))}
      {roots.length > rowsPerPage && (
        <p class="muted">These are the first {rowsPerPage} values. The command below prints all.</p>
      )}
    </>
  )
}

/** Polls, because a watch would have to begin with a linearizable read, and pages must open without a quorum. */
function useYjsValues(name: string): Live<ValueMap> {
  const { store } = useSession().client
  return useLive<ValueMap>(
    async ({ signal, show, fail }) => {
      const [yjs, log] = await Promise.all([loadYjs(), store.updates(name)])
      let shownRevision = 0
      let sizeBytes = 0
      const look = async (): Promise<void> => {
        const read = await log.read({ ...committed, signal })
        if (read.createRevision === 0) throw new NitroError('DocumentGone', 'the document was deleted')
        sizeBytes = read.updates.reduce((sum, { bytes }) => sum + bytes.length, read.base?.bytes.length ?? 0)
        if (lastChangeOf(read) === shownRevision) return
        const values = yjs.valuesOf(read)
        shownRevision = lastChangeOf(read)
        show(() => values)
      }
      while (!signal.aborted) {
        await look().catch((error: unknown) => {
          shownRevision = 0
          fail(error)
        })
        await pause(leastPauseMs + (1000 * sizeBytes) / bytesPerSecond, signal)
      }
    },
    [store, name],
  )
}

function lastChangeOf({ base, updates, createRevision }: StoredUpdates): number {
  return (updates.at(-1) ?? base)?.revision ?? createRevision
}

async function loadYjs(): Promise<{ valuesOf: typeof valuesOf }> {
  const script = new URL('yjs.js', import.meta.url).href
  try {
    return (await import(script)) as { valuesOf: typeof valuesOf }
  } catch (cause) {
    throw new NitroError('Unavailable', 'the script that reads Yjs could not be loaded; reload the page', { cause })
  }
}
