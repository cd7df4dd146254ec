/** The dashboard's Jobs tab: lists scheduled jobs with their runners, last runs and next times. */
import type { VNode } from 'preact'
import { latin1, withoutUndefined } from '../../../../base/index.ts'
import { syncKinds } from '../../../../execution/codec.ts'
import type { JobOutcome, JobStatus } from '../../../api/index.ts'
import { Command } from '../components/action.tsx'
import { Age } from '../components/age.tsx'
import { clockText } from '../components/format.ts'
import { usePoll } from '../components/live.ts'
import { Badge, Loaded } from '../components/notice.tsx'
import type { Tone } from '../components/notice.tsx'
import { useFilter } from '../components/route.ts'
import { Table, rowsPerPage } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { committed } from '../session/current-user.ts'
import { useSession } from '../session/session.ts'
import { Filter, KeyName, TruncationHint } from './controls.tsx'
import { requestsOf, resourceName } from './held.ts'
import { keyOf, readablePrefixes } from './keys.ts'

const tones: Readonly<Record<JobOutcome, Tone>> = {
  running: 'plain',
  succeeded: 'good',
  failed: 'bad',
  interrupted: 'warn',
}

const columns: Column<JobStatus>[] = [
  { title: 'Name', cell: (job) => <KeyName of={resourceName({ ...job, kind: syncKinds.once })} isInternal={false} /> },
  { title: 'Schedule', cell: ({ schedule }) => (schedule === undefined ? 'unknown' : <code>{schedule}</code>) },
  {
    title: 'Runner',
    cell: ({ runner }) => (runner === undefined ? 'nobody' : runner.label || `lease ${runner.lease}`),
  },
  { title: 'Last run', cell: ({ lastRun }) => lastRun && <Age at={lastRun.startedMs} /> },
  {
    title: 'Outcome',
    cell: ({ lastRun }) =>
      lastRun && (
        <>
          <Badge tone={tones[lastRun.outcome]}>{lastRun.outcome}</Badge> {lastRun.error}
        </>
      ),
  },
  {
    title: 'Next run',
    cell: ({ nextMs, isOverdue }) =>
      nextMs !== undefined && (
        <>
          {clockText(nextMs, 'days')} {isOverdue && <Badge tone="bad">overdue</Badge>}
        </>
      ),
  },
]

export function Jobs(): VNode {
  const session = useSession()
  const [typed, setTyped] = useFilter()
  const live = usePoll(
    async (signal) => {
      const requests = readablePrefixes(session, keyOf(typed)).flatMap(requestsOf)
      const lists = requests.map((request) =>
        session.client.sync.jobs({ ...withoutUndefined(request), ...committed, signal }),
      )
      return (await Promise.all(lists)).flat()
    },
    [session, typed],
  )
  return (
    <section class="card" aria-label="Jobs">
      <div class="row">
        <Filter label="Names that begin with" value={typed} onInput={setTyped} />
      </div>
      <Loaded live={live}>
        {(rows) => (
          <>
            <Table
              label="Jobs"
              columns={columns}
              rows={rows.slice(0, rowsPerPage)}
              keyOf={({ namespace, name }) => JSON.stringify([latin1(namespace), latin1(name)])}
              empty="There are no scheduled jobs."
            />
            <TruncationHint count={rows.length} />
          </>
        )}
      </Loaded>
      {session.isRoot && <Command words={['nitrostate', 'locks', '--jobs']} />}
    </section>
  )
}
