/** The dashboard's version history of a key, with a diff for each version. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { emptyBytes, fromLatin1 } from '../../../../base/index.ts'
import type { KeyHistory } from '../../../api/index.ts'
import { useAttempt } from '../components/action.tsx'
import { Badge, Failure } from '../components/notice.tsx'
import { bytesText } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { Difference } from './value.tsx'

/** One more than are listed, to compare the oldest with. */
export const versionsRead = 11

export interface VersionsProps {
  readonly name: string
  readonly newest: KeyHistory
  readonly onEdit: ((value: Uint8Array) => void) | undefined
}

/** The list stops updating while a version is expanded or an older page is shown. */
export function Versions({ name, newest, onEdit }: VersionsProps): VNode {
  const { store } = useSession().client
  const [held, setHeld] = useState<KeyHistory | undefined>(undefined)
  const [open, setOpen] = useState(0)
  const { error, start } = useAttempt()
  const history = held ?? newest
  const { versions } = history
  // The last one is listed on the next page, unless there is nothing before it.
  const isCut = history.more && versions.length > 1
  const older = async (): Promise<void> => {
    const revision = versions.at(-1)?.modRevision
    setHeld(await store.history(fromLatin1(name), { ...committed, revision, limit: versionsRead }))
  }
  const toggle = (revision: number): void => {
    const isOpen = open === revision
    setOpen(isOpen ? 0 : revision)
    setHeld(isOpen && versions[0]?.modRevision === newest.versions[0]?.modRevision ? undefined : history)
  }
  return (
    <div class="versions">
      <div class="row">
        <h3>Versions</h3>
        <div class="row end">
          {versions[0]?.modRevision !== newest.versions[0]?.modRevision && (
            <button type="button" class="small" onClick={() => setHeld(undefined)}>
              Newest
            </button>
          )}
          {isCut && (
            <button type="button" class="small" onClick={() => start(older)}>
              Older
            </button>
          )}
        </div>
      </div>
      <Failure error={error} />
      <ol>
        {(isCut ? versions.slice(0, -1) : versions).map((version, at) => {
          const { modRevision, deleted, value } = version
          const isPresent = modRevision === newest.versions[0]?.modRevision
          return (
            <li key={modRevision}>
              <button
                type="button"
                class="quiet"
                aria-expanded={open === modRevision}
                onClick={() => toggle(modRevision)}
              >
                <span>Revision {modRevision}</span>
                {deleted ? (
                  <Badge tone="bad">deleted</Badge>
                ) : (
                  version.version === 1 && <Badge tone="good">created</Badge>
                )}
                <span class="end">{!deleted && bytesText(value.length)}</span>
              </button>
              {open === modRevision && (
                <div class="stack">
                  <Difference before={versions[at + 1]?.value ?? emptyBytes} after={value} />
                  {onEdit !== undefined && !deleted && !isPresent && (
                    <div class="row">
                      <button type="button" class="small" onClick={() => onEdit(value)}>
                        Bring this value back
                      </button>
                    </div>
                  )}
                </div>
              )}
            </li>
          )
        })}
      </ol>
    </div>
  )
}
