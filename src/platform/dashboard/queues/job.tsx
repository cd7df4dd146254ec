/** The field that finds a job by its id, and the panel that shows one job. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { StoredJob } from '../../service/codec.ts'
import { clockText } from '../components/format.ts'
import { Facts } from '../components/layout.tsx'
import { Loaded } from '../components/notice.tsx'
import { go } from '../components/route.ts'
import { Detail, Filter } from '../data/controls.tsx'
import { nameText } from '../data/keys.ts'
import { usePolled } from '../data/refresh.ts'
import { LiteralView } from '../data/value.tsx'
import { useSession } from '../session/session.ts'
import { JobActions } from './actions.tsx'
import { inspectorOf } from './listing.ts'
import { queueHref } from './location.ts'
import type { QueueLocation } from './location.ts'

export const timeTitles = { waiting: 'Due since', running: 'Due since', delayed: 'Due at', failed: 'Failed at' }

export function JobSearch({ at }: { readonly at: QueueLocation }): VNode {
  const [typed, setTyped] = useState('')
  const submit = (event: Event): void => {
    event.preventDefault()
    go(queueHref({ ...at, job: typed.trim() || undefined }))
  }
  return (
    <form class="row job-search" role="search" aria-label="Jobs" onSubmit={submit}>
      <Filter label="Id of a job" value={typed} onInput={setTyped} />
      <button type="submit">Find</button>
    </form>
  )
}

interface JobProps {
  readonly name: string
  readonly at: QueueLocation
  readonly id: string
  readonly onChange: () => void
}

export function JobCard({ name, at, id, onChange }: JobProps): VNode {
  const session = useSession()
  const [live, refresh] = usePolled(
    async (signal) => ({ job: await inspectorOf(session, name).get(id, { signal }) }),
    [session, name, id],
  )
  const onDone = (): void => {
    refresh()
    onChange()
  }
  const content = (job: StoredJob): VNode => (
    <>
      <Facts
        of={{
          State: job.state,
          Worker: job.worker && nameText(job.worker),
          [timeTitles[job.state]]: clockText(job.at.getTime(), 'days'),
          'Failed attempts': job.attempts,
          'Attempts allowed': job.maxAttempts,
          Priority: job.priority ?? 'none',
          Key: job.key && nameText(job.key),
        }}
      />
      {(job.stack ?? job.reason) !== undefined && (
        <pre class="reason" role="region" aria-label="Last failure">
          {job.stack ?? job.reason}
        </pre>
      )}
      <LiteralView value={job.data} name={`job-${id}`} />
      {job.state === 'failed' && (
        <div class="row">
          <JobActions name={name} id={id} onDone={onDone} />
        </div>
      )}
    </>
  )
  const missing = <p class="empty">There is no such job. It may have succeeded, or been removed.</p>
  return (
    <Detail label="Job" title={nameText(id)} back={queueHref({ ...at, job: undefined })}>
      <Loaded live={live}>{({ job }) => (job ? content(job) : missing)}</Loaded>
    </Detail>
  )
}
