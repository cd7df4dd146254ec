/** The dashboard's layout after login: the navigation bar, the context providers and the page that the URL selects. */
import type { VNode } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { DashboardSettings } from '../../../api/index.ts'
import type { Client } from '../../../client/web.ts'
import { namespacesPrefix } from '../../runner/codec.ts'
import { AccessPage } from '../access/page.tsx'
import { DataPage } from '../data/page.tsx'
import { HealthProvider, useHealth } from '../overview/health.tsx'
import { OverviewPage } from '../overview/page.tsx'
import { Age } from '../components/age.tsx'
import { ErrorBoundary } from '../components/error-boundary.tsx'
import { useFollow, usePoll } from '../components/live.ts'
import { Badge, Notice } from '../components/notice.tsx'
import { Outcomes } from '../components/outcomes.tsx'
import { hrefOf, pages, useRoute } from '../components/route.ts'
import { counted } from '../components/format.ts'
import { LeftEdits } from '../components/unsaved.tsx'
import { QueuesPage } from '../queues/page.tsx'
import { RecordsPage } from '../records/page.tsx'
import { FleetProvider } from '../services/fleet.tsx'
import { ServicesPage } from '../services/page.tsx'
import { RatesProvider } from '../services/rates.tsx'
import { saveNamespace, savedNamespace } from '../session/login.ts'
import { namespacesFor } from '../session/namespaces.ts'
import { rightsOf } from '../session/rights.ts'
import type { CurrentUser } from '../session/rights.ts'
import { SessionContext } from '../session/session.ts'
import { userReader } from '../session/current-user.ts'
import { StreamsPage } from '../streams/page.tsx'
import { Search } from './search.tsx'
import { readUsedNamespaces } from './used-namespaces.ts'

const views = {
  overview: OverviewPage,
  data: DataPage,
  streams: StreamsPage,
  queues: QueuesPage,
  records: RecordsPage,
  services: ServicesPage,
  access: AccessPage,
}
const titles = {
  overview: 'Overview',
  data: 'Data',
  streams: 'Streams',
  queues: 'Queues',
  records: 'Records',
  services: 'Services',
  access: 'Access',
}

export interface ShellProps {
  readonly settings: DashboardSettings
  readonly client: Client
  readonly who: CurrentUser
  readonly logOut: () => void
}

export function Shell({ settings, client, who, logOut }: ShellProps): VNode {
  const { readOnly } = settings
  const rights = useMemo(() => rightsOf(who, readOnly), [who, readOnly])
  const users = useMemo(() => userReader(client), [client])
  const [chosen, setChosen] = useState(savedNamespace)
  const namespaces = namespacesFor(rights, settings.namespace, useNamespaces(client, rights.isRoot, chosen))
  const namespace = namespaces.find((one) => one === chosen) ?? namespaces[0] ?? settings.namespace
  const session = useMemo(
    () => ({ ...rights, client, users, readOnly, settings, namespace }),
    [rights, client, users, settings, namespace],
  )
  const choose = (event: Event): void => {
    const { value } = event.currentTarget as HTMLSelectElement
    saveNamespace(value)
    setChosen(value)
  }
  return (
    <SessionContext.Provider value={session}>
      <FleetProvider>
        <HealthProvider>
          <header class="top">
            <a class="brand" href={hrefOf('overview')}>
              <img src="icon.svg" alt="" width="26" height="26" />
              <span>NitroState</span>
            </a>
            <Navigation />
            <div class="row end">
              {readOnly && <Badge tone="warn">Read-only</Badge>}
              {(namespaces.length > 1 || namespace !== 'default') && (
                <select aria-label="Namespace" value={namespace} onChange={choose}>
                  {namespaces.map((one) => (
                    <option key={one}>{one}</option>
                  ))}
                </select>
              )}
              <Search />
              {who.user !== '' && (
                <>
                  <span class="user">{who.user}</span>
                  <button type="button" class="quiet" onClick={logOut}>
                    Log out
                  </button>
                </>
              )}
            </div>
          </header>
          <RatesProvider>
            <Main />
          </RatesProvider>
        </HealthProvider>
      </FleetProvider>
    </SessionContext.Provider>
  )
}

const namespacesEveryMs = 30_000

/** For root, the namespaces that are added or in use. Until they have loaded, the one chosen before is among them. */
function useNamespaces(client: Client, isRoot: boolean, chosen: string | undefined): readonly string[] {
  const added = useFollow(client.store, isRoot ? namespacesPrefix : undefined).value
  const read = async (signal: AbortSignal): Promise<readonly string[]> =>
    isRoot ? readUsedNamespaces(client, signal) : []
  const used = usePoll(read, [client, isRoot], namespacesEveryMs).value
  const pending = chosen === undefined ? [] : [chosen]
  return [...(added?.keys() ?? pending), ...(used ?? pending)]
}

function Navigation(): VNode {
  const { page } = useRoute()
  const { problems } = useHealth()
  const { length } = problems
  useEffect(() => {
    document.title = `${length > 0 ? `(${length}) ` : ''}${titles[page]} · NitroState`
  }, [page, length])
  return (
    <nav class="tabs" aria-label="Pages">
      {pages.map((one) => (
        <a href={hrefOf(one)} aria-current={one === page ? 'page' : undefined}>
          {titles[one]}
          {one === 'overview' && length > 0 && (
            <span class={`badge ${problems[0]?.tone}`} title={counted(length, 'problem')}>
              {length}
              <span class="unseen">{length === 1 ? ' problem' : ' problems'}</span>
            </span>
          )}
        </a>
      ))}
    </nav>
  )
}

function Main(): VNode {
  const { page } = useRoute()
  const main = useRef<HTMLElement>(null)
  const before = useRef(page)
  useEffect(() => {
    if (before.current === page) return
    before.current = page
    // As after a page load, keyboard and screen reader navigation start from the top.
    main.current?.focus({ preventScroll: true })
    scrollTo(0, 0)
  }, [page])
  const View = views[page]
  return (
    <main class="stack" ref={main} tabIndex={-1}>
      {page !== 'overview' && <Outage />}
      <LeftEdits />
      <Outcomes>
        <ErrorBoundary>
          <View />
        </ErrorBoundary>
      </Outcomes>
    </main>
  )
}

/** Warns on every page when the displayed data may be stale. */
function Outage(): VNode | null {
  const outage = useHealth().problems.find(({ stopsAll }) => stopsAll === true)
  if (outage === undefined) return null
  return (
    <Notice tone="warn">
      {outage.what}, for <Age at={outage.since} bare />. What you see may be old, and nothing can be changed.{' '}
      <a href={hrefOf('overview')}>What helps</a>
    </Notice>
  )
}
