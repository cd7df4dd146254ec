/** The panel that shows one record, and deletes it. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { Stored } from '../../service/codec.ts'
import { Action } from '../components/action.tsx'
import { clockText } from '../components/format.ts'
import { Facts } from '../components/layout.tsx'
import { usePoll } from '../components/live.ts'
import { Loaded } from '../components/notice.tsx'
import { go } from '../components/route.ts'
import { Detail } from '../data/controls.tsx'
import { nameText } from '../data/keys.ts'
import { LiteralView } from '../data/value.tsx'
import { useSession } from '../session/session.ts'
import { inspect, mayUse } from './model.ts'

export function RecordCard({ table, id, back }: Readonly<Record<'table' | 'id' | 'back', string>>): VNode {
  const session = useSession()
  const live = usePoll(async (signal) => ({ record: await inspect(session, table, signal).get(id) }), [session])
  // The panel goes on refreshing behind the dialog, so the version is the one at which the dialog opened.
  const [seenVersion, setSeenVersion] = useState('')
  const content = ({ value, version, expiresAt }: Stored<unknown>): VNode => (
    <>
      <Facts of={{ Version: version, Expires: expiresAt ? clockText(expiresAt.getTime(), 'days') : 'never' }} />
      <LiteralView value={value} name={`${table}-${id}`} />
      <div class="row">
        <Action
          may={mayUse(session, 'write', table)}
          label="Delete"
          title="Delete this record?"
          look="danger"
          command={undefined}
          onOpen={() => setSeenVersion(version)}
          run={() => inspect(session, table).delete(id, seenVersion)}
          onDone={() => go(back)}
        >
          <p>
            <code>{nameText(id)}</code> is deleted from {table}, unless it changes before you confirm.
          </p>
        </Action>
      </div>
    </>
  )
  return (
    <Detail label="Record" title={nameText(id)} back={back}>
      <Loaded live={live}>
        {({ record }) => (record ? content(record) : <p class="empty">There is no such record, or it has expired.</p>)}
      </Loaded>
    </Detail>
  )
}
