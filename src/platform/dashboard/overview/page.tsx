/** The dashboard's Overview page: current problems, the members, and load charts. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { bftRole } from '../../../api/codec.ts'
import { logsKey } from '../../runner/codec.ts'
import { Command } from '../components/action.tsx'
import { Age } from '../components/age.tsx'
import { Card, PageHead } from '../components/layout.tsx'
import { useNow, usePoll } from '../components/live.ts'
import { Badge, Sign } from '../components/notice.tsx'
import { hrefOf } from '../components/route.ts'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { bytesText, countText, counted, durationText } from '../components/format.ts'
import { rangeOf, spanOf } from '../data/keys.ts'
import { RollbackAction } from '../services/actions.tsx'
import { useFleet } from '../services/fleet.tsx'
import { useRates } from '../services/rates.tsx'
import { committed } from '../session/current-user.ts'
import { SessionContext, useSession } from '../session/session.ts'
import { backupFigure } from './backup-problems.ts'
import { Chart } from './chart.tsx'
import { sparesOf } from './cluster-problems.ts'
import { greatest, statusesOf } from './cluster-status.ts'
import type { Cluster, Member } from './cluster-status.ts'
import { Consensus } from './consensus.tsx'
import { useHealth } from './health.tsx'
import { Methods } from './methods.tsx'
import { headline, shownName } from './problem.ts'
import type { Problem, Target } from './problem.ts'
import { Resources } from './resources.tsx'

const problemsAtOnce = 10

export function OverviewPage(): VNode {
  const { cluster, problems, checkedAt } = useHealth()
  const { namespace, isRoot } = useSession()
  const { services } = useFleet()
  const calls = useRates().totals
  const keys = useKeyCount()
  const backup = cluster && backupFigure(statusesOf(cluster))
  const figures = [
    cluster && counted(cluster.members.length, 'member'),
    services && `${counted(services.length, 'service')} in ${namespace}`,
    keys !== undefined && counted(keys, 'key'),
    backup?.text,
  ]
  return (
    <>
      <PageHead title="Overview">
        <span class="muted">
          {figures.filter(Boolean).join(' · ')} {backup?.at !== undefined && <Age at={backup.at} />}
        </span>
      </PageHead>
      {cluster === undefined ? (
        <p class="empty">Asking the members…</p>
      ) : (
        <>
          <p class="unseen" role="status">
            {(problems.length > 0 || checkedAt !== undefined) && counted(problems.length, 'problem')}
          </p>
          {problems.length > 0 && <Problems problems={problems} />}
          {problems.length === 0 && checkedAt !== undefined && <AllWell cluster={cluster} />}
          <p class="hint">
            {checkedAt === undefined ? (
              'Checking services, jobs and streams…'
            ) : (
              <>
                Services, jobs and streams of {isRoot ? 'all' : 'your'} namespaces were last checked:{' '}
                <Age at={checkedAt} />
              </>
            )}
          </p>
          <div class="columns">
            <Chart
              title="Writes"
              unit="per second"
              least={10}
              points={cluster.samples.map(({ at, writesPerSecond: value }) => ({ at, value }))}
            />
            <Chart
              title="Longest pause of a member"
              unit="ms in the last minute"
              least={50}
              points={cluster.samples.map(({ at, lateMs: value }) => ({ at, value }))}
            />
            <Chart title="Calls through this gateway" unit="per second" least={10} points={calls} />
          </div>
          <Members cluster={cluster} />
          <Consensus cluster={cluster} />
          <Resources cluster={cluster} />
          <Methods cluster={cluster} />
        </>
      )}
    </>
  )
}

/** The number of keys without internal ones, if the user may read them all. */
function useKeyCount(): number | undefined {
  const { client, may } = useSession()
  const mayCount = may('read', { prefix: '' })
  const all = { ...rangeOf(spanOf('')), ...committed, countOnly: true }
  return usePoll(async (signal) => (mayCount ? client.store.range({ ...all, signal }) : undefined), [client, mayCount])
    .value?.count
}

function AllWell({ cluster }: { readonly cluster: Cluster }): VNode {
  const spare = sparesOf(cluster)
  const { isRoot } = useSession()
  return (
    <section class="card well">
      <Sign tone="good" />
      <div>
        <h2>{isRoot ? 'All is well' : 'No problem in what you may see'}</h2>
        <p class="muted">
          Every member answers, and{' '}
          {cluster.bft ? `the cluster is in view ${countText(cluster.bft.view)}` : `${cluster.leader} leads`}.{' '}
          {spare > 0
            ? `Writes go on if ${counted(spare, 'voter')} ${spare === 1 ? 'is' : 'are'} lost.`
            : 'The loss of one voter stops writes.'}
        </p>
      </div>
    </section>
  )
}

function Problems({ problems }: { readonly problems: readonly Problem[] }): VNode {
  const [shown, setShown] = useState(problemsAtOnce)
  const now = useNow()
  return (
    <Card title={counted(problems.length, 'problem')}>
      <ul class="problems">
        {problems.slice(0, shown).map((problem) => (
          <OneProblem key={problem.id} problem={problem} now={now} />
        ))}
      </ul>
      {problems.length > shown && (
        <p class="row more">
          {shown} of {countText(problems.length)}
          <button type="button" onClick={() => setShown(shown + 5 * problemsAtOnce)}>
            Show more
          </button>
        </p>
      )}
    </Card>
  )
}

function OneProblem({ problem, now }: { readonly problem: Problem; readonly now: number }): VNode {
  const { tone, follows, helps, command, target, goodRelease } = problem
  return (
    <li>
      <Sign tone={tone} />
      <div class="told">
        <p>
          <span class="unseen">{tone === 'bad' ? 'Error: ' : 'Warning: '}</span>
          <strong>{headline(problem, now)}</strong> {follows}
        </p>
        <p class="muted">{helps}</p>
        {command && <Command words={command} />}
      </div>
      {target && <TargetButtons target={target} goodRelease={goodRelease} />}
    </li>
  )
}

function TargetButtons({ target, goodRelease }: { readonly target: Target } & Pick<Problem, 'goodRelease'>): VNode {
  const session = useSession()
  const { page, namespace, name, query } = target
  const isService = page === 'services'
  const href = (tab?: string): string => hrefOf(page, isService ? [name] : [], { ...query, namespace, tab })
  return (
    <div class="row">
      <a class="button" href={href()} aria-label={`Open ${shownName(target)}`}>
        Open
      </a>
      {isService && session.may('read', logsKey(target)) && (
        <a class="button" href={href('log')} aria-label={`Log of ${shownName(target)}`}>
          Log
        </a>
      )}
      {goodRelease !== undefined && (
        <SessionContext.Provider value={{ ...session, namespace }}>
          <RollbackAction name={name} release={goodRelease} />
        </SessionContext.Provider>
      )}
    </div>
  )
}

function State({ member, cluster }: { readonly member: Member; readonly cluster: Cluster }): VNode {
  const { answers, connected, lastReport: said } = member
  const isBft = cluster.bft !== undefined
  if (answers && said)
    return <Badge tone={said.status.ready ? 'good' : 'warn'}>{isBft ? bftRole(said.status) : said.status.role}</Badge>
  // If none answers, it may be only the page's own gateway that is down.
  const isKnown = cluster.members.some((one) => one.answers)
  return (
    <>
      {isKnown ? (
        <Badge tone={connected ? 'warn' : 'bad'}>{connected ? 'silent' : 'away'}</Badge>
      ) : (
        <Badge>unknown</Badge>
      )}
      {said && [' last heard ', <Age at={said.at} />]}
    </>
  )
}

function Members({ cluster }: { readonly cluster: Cluster }): VNode {
  const newest = greatest(statusesOf(cluster), (one) => one.commitIndex) ?? 0
  const behind = ({ lastReport: said }: Member): string | undefined =>
    said && countText(Math.max(0, newest - said.status.appliedIndex))
  const columns: readonly Column<Member>[] = [
    { title: 'Member', cell: ({ name }) => <strong>{name}</strong> },
    { title: 'State', cell: (member) => <State member={member} cluster={cluster} /> },
    { title: 'Address', cell: ({ address }) => address },
    { title: 'Release', cell: ({ lastReport: said }) => said?.status.version },
    { title: 'Up for', kind: 'number', cell: ({ lastReport: said }) => said && durationText(said.status.uptimeMs) },
    { title: 'Entries behind', kind: 'number', cell: behind },
    { title: 'Log', kind: 'number', cell: ({ lastReport: said }) => said && bytesText(said.status.logBytes) },
    {
      title: 'Longest pause',
      kind: 'number',
      cell: ({ lastReport: said }) => said && `${countText(said.status.worstLateMs)} ms`,
    },
  ]
  return (
    <Card title="Members">
      <Table
        label="Members"
        columns={columns}
        rows={cluster.members}
        keyOf={({ id }) => id}
        isOld={({ answers }) => !answers}
        empty="No member has returned the member list."
      />
    </Card>
  )
}
