/** The dashboard's page for one service: its instances, releases and log, and a form for calling it. */
import type { VNode } from 'preact'
import type { DashboardStats } from '../../../api/index.ts'
import { logsKey, readRelease, releasesPrefix } from '../../runner/codec.ts'
import type { Release, Report } from '../../runner/codec.ts'
import { causeOf, sourceText, stateText, valueOf } from '../../runner/deploy/index.ts'
import type { Instance, ServiceState } from '../../runner/deploy/index.ts'
import { Age } from '../components/age.tsx'
import { Card, PageHead, Tabs } from '../components/layout.tsx'
import { useFollow, usePoll } from '../components/live.ts'
import { NoSuchPage } from '../components/missing.tsx'
import { Badge, Loaded, Notice } from '../components/notice.tsx'
import type { Tone } from '../components/notice.tsx'
import { hrefOf } from '../components/route.ts'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { bytesText, commandLine, countText } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { RollbackAction, ServiceActions } from './actions.tsx'
import { read } from './gateway.ts'
import { Condition } from './list.tsx'
import { Log } from './log.tsx'
import { readyText } from './model.ts'
import type { RegisteredInstance, Service } from './model.ts'
import { useRates } from './rates.tsx'
import { p99Text } from './traffic.ts'
import { Try } from './try.tsx'

export function OneService({ service, tab }: { readonly service: Service; readonly tab: string | null }): VNode {
  const { namespace, may } = useSession()
  const { name, run, registered } = service
  const place = { namespace, name }
  const parts = [
    { title: 'Instances', view: <Instances service={service} /> },
    run && may('read', { prefix: releasesPrefix(place) }) && { title: 'Releases', view: <Releases run={run} /> },
    run && may('read', logsKey(place)) && { title: 'Log', view: <Log name={name} /> },
    (registered.length > 0 || tab === 'try') && { title: 'Try', view: <Try service={service} /> },
  ].filter((one) => typeof one === 'object')
  const current = tab === null ? parts[0] : parts.find(({ title }) => title.toLowerCase() === tab)
  const tabs = parts.map(({ title }) => ({
    title,
    isCurrent: title === current?.title,
    href: hrefOf('services', [name], { tab: title.toLowerCase() }),
  }))
  return (
    <>
      <a class="back" href={hrefOf('services')}>
        <span aria-hidden="true">← </span>All services
      </a>
      <PageHead title={name} actions={run && <ServiceActions run={run} />}>
        <Condition service={service} />
        <Figures service={service} />
      </PageHead>
      {run && <Trouble run={run} />}
      <Tabs label={`Parts of ${name}`} tabs={tabs} />
      {current?.view ?? <NoSuchPage />}
    </>
  )
}

function Figures({ service }: { readonly service: Service }): VNode {
  const rate = useRates().byService?.get(service.name)
  const p99 = p99Text(rate)
  const figures = [`${readyText(service)} ready`, rate && `${countText(rate.perSecond)} calls/s`, p99 && `p99 ${p99}`]
  return <span class="muted">{figures.filter(Boolean).join(' · ')}</span>
}

/** Shows why the service is not in its desired state, with the last lines of its output. */
function Trouble({ run: { progress, revision, instances } }: { readonly run: ServiceState }): VNode | null {
  const failure = progress?.revision === revision ? progress.failure : undefined
  const troubled = instances.find(({ lines }) => lines !== undefined && lines.length > 0)
  const lines = failure?.lines ?? troubled?.lines ?? []
  if (failure === undefined && troubled === undefined) return null
  return (
    <Notice tone="warn">
      <p>{failure?.message ?? `Instance ${troubled?.instance} is not ready. Its last lines:`}</p>
      {lines.length > 0 && <pre class="last">{lines.join('\n')}</pre>}
    </Notice>
  )
}

const tones: Partial<Record<Report['state'] | 'hung', Tone>> = {
  ready: 'good',
  hung: 'bad',
  crashing: 'bad',
  unbuilt: 'bad',
}

const runnerColumns: readonly Column<Instance>[] = [
  { title: 'Instance', cell: ({ instance }) => `#${instance}` },
  { title: 'State', cell: (one) => <Badge tone={tones[stateText(one)]}>{stateText(one)}</Badge> },
  { title: 'For', cell: ({ since }) => <Age at={since} bare /> },
  { title: 'Host', cell: ({ host }) => host },
  { title: 'Release', cell: ({ release }) => release },
  { title: 'Process', cell: ({ pid }) => pid || undefined },
  { title: 'Last exit', cell: ({ last }) => last && [`${causeOf(last)}, `, <Age at={last.at} />] },
  { title: 'Restarts', kind: 'number', cell: ({ restarts }) => countText(restarts) },
]

const registryColumns: readonly Column<RegisteredInstance>[] = [
  { title: 'Instance', cell: ({ id }) => <code>{id}</code> },
  { title: 'Address', cell: ({ address }) => address },
  { title: 'Version', cell: ({ version }) => version },
  { title: 'User', cell: ({ user }) => user },
]

function Instances({ service: { name, run, registered } }: { readonly service: Service }): VNode {
  const session = useSession()
  const isAsked = run !== undefined && run.instances.length > 0 && session.may('read', logsKey(run))
  const { value, error } = usePoll(
    async (signal) =>
      isAsked ? ((await (await read(session, 'stats', { name }, signal)).json()) as DashboardStats) : undefined,
    [session, name, isAsked],
  )
  const memoryOf = ({ host, instance }: Instance): string | undefined => {
    const stats =
      error === undefined ? value?.stats.find((one) => one.host === host && one.instance === instance) : undefined
    return stats && bytesText(stats.memoryMb * 2 ** 20)
  }
  const columns = [...runnerColumns, ...(isAsked ? [{ title: 'Memory', kind: 'number', cell: memoryOf } as const] : [])]
  const common = { label: 'Instances', empty: 'No instance is there.' }
  return (
    <Card title="Instances">
      {run === undefined ? (
        <Table {...common} columns={registryColumns} rows={registered} keyOf={({ id }) => id} />
      ) : (
        <Table {...common} columns={columns} rows={run.instances} keyOf={(one) => `${one.instance}/${one.host}`} />
      )}
    </Card>
  )
}

type NumberedRelease = Release & { readonly number: number }

function Releases({ run }: { readonly run: ServiceState }): VNode {
  const live = useFollow(useSession().client.store, releasesPrefix(run))
  const isWanted = ({ number }: NumberedRelease): boolean => number === run.wanted?.release
  const columns: readonly Column<NumberedRelease>[] = [
    { title: 'Release', cell: (one) => [`${one.number} `, isWanted(one) && <Badge tone="good">wanted</Badge>] },
    { title: 'Made', cell: ({ at, by }) => [<Age at={at} />, by === '' ? '' : ` by ${by}`] },
    { title: 'Kind', cell: ({ kind }) => kind },
    { title: 'Source', cell: ({ source }) => <code>{sourceText(source)}</code> },
    { title: 'Command', cell: ({ command }) => command && <code>{commandLine(command)}</code> },
    // Values may be secrets, and a dashboard is often on a screen that others see.
    { title: 'Variables', cell: ({ env }) => Object.keys(env).join(', ') },
    {
      title: 'Actions',
      kind: 'actions',
      cell: (one) => !isWanted(one) && <RollbackAction name={run.name} release={one.number} />,
    },
  ]
  return (
    <Card title="Releases">
      <Loaded live={live}>
        {(entries) => {
          const rows = [...entries].flatMap(([rest, entry]) => {
            const release = /^[1-9]\d{0,14}$/.test(rest) ? valueOf(readRelease, entry) : undefined
            return release === undefined ? [] : { ...release, number: Number(rest) }
          })
          rows.sort((one, other) => other.number - one.number)
          return (
            <Table
              label="Releases"
              columns={columns}
              rows={rows}
              keyOf={(one) => one.number}
              empty="No release is kept."
            />
          )
        }}
      </Loaded>
    </Card>
  )
}
