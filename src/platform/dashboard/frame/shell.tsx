/** The dashboard's layout after login: the navigation bar, the context providers and the page that the URL selects. */
import type { ComponentChildren, VNode } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import type { DashboardSettings } from '../../../api/index.ts'
import type { Client } from '../../../client/web.ts'
import { AccessPage } from '../access/page.tsx'
import { nameText } from '../data/keys.ts'
import { DataPage } from '../data/page.tsx'
import { HealthProvider, useHealth } from '../overview/health.tsx'
import { OverviewPage } from '../overview/page.tsx'
import { Age, TimeChoice } from '../components/age.tsx'
import { ErrorBoundary } from '../components/error-boundary.tsx'
import { PageHead } from '../components/layout.tsx'
import { NoSuchPage } from '../components/missing.tsx'
import { Badge, Notice } from '../components/notice.tsx'
import { Outcomes } from '../components/outcomes.tsx'
import { go, hrefOf, hrefWith, pages, useRoute } from '../components/route.ts'
import type { Page } from '../components/route.ts'
import { counted } from '../components/format.ts'
import { LeftEdits } from '../components/unsaved.tsx'
import { QueuesPage } from '../queues/page.tsx'
import { RecordsPage } from '../records/page.tsx'
import { FleetProvider } from '../services/fleet.tsx'
import { ServicesPage } from '../services/page.tsx'
import { RatesProvider } from '../services/rates.tsx'
import { saveExactTimes, savedExactTimes } from '../session/login.ts'
import { rightsOf } from '../session/rights.ts'
import type { CurrentUser } from '../session/rights.ts'
import { SessionContext, useSession } from '../session/session.ts'
import { userReader } from '../session/current-user.ts'
import { StreamsPage } from '../streams/page.tsx'
import { useNamespaceChoice } from './namespace.ts'
import type { NamespaceChoice } from './namespace.ts'
import { Search } from './search.tsx'

interface PageKind {
  readonly title: string
  readonly View: () => VNode
  /** Whether what it shows depends on the namespace. */
  readonly isInNamespace: boolean
  /** The most segments that its path can have. */
  readonly depth: number
}

const kinds: Readonly<Record<Page, PageKind>> = {
  overview: { title: 'Overview', View: OverviewPage, isInNamespace: false, depth: 0 },
  data: { title: 'Data', View: DataPage, isInNamespace: false, depth: 1 },
  streams: { title: 'Streams', View: StreamsPage, isInNamespace: true, depth: 0 },
  queues: { title: 'Queues', View: QueuesPage, isInNamespace: true, depth: 0 },
  records: { title: 'Records', View: RecordsPage, isInNamespace: true, depth: 0 },
  services: { title: 'Services', View: ServicesPage, isInNamespace: true, depth: 1 },
  access: { title: 'Access', View: AccessPage, isInNamespace: false, depth: 1 },
}
const notFound = 'Not found'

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
  const choice = useNamespaceChoice(client, rights, settings.namespace)
  const namespace = choice.isMissing ? choice.first : choice.named
  const session = useMemo(
    () => ({ ...rights, client, users, readOnly, settings, namespace }),
    [rights, client, users, settings, namespace],
  )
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
              <NamespaceSelect {...choice} />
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
            <TimeChoice saved={savedExactTimes} save={saveExactTimes}>
              <Main>
                <CurrentPage {...choice} />
              </Main>
            </TimeChoice>
          </RatesProvider>
        </HealthProvider>
      </FleetProvider>
    </SessionContext.Provider>
  )
}

function NamespaceSelect({ named, all }: NamespaceChoice): VNode | null {
  if (all.length === 1 && named === 'default') return null
  return (
    <select
      aria-label="Namespace"
      value={named}
      onChange={(event) => go(hrefWith({ namespace: event.currentTarget.value }))}
    >
      {all.map((one) => (
        <option key={one}>{one}</option>
      ))}
    </select>
  )
}

function Navigation(): VNode {
  const { page } = useRoute()
  const { problems } = useHealth()
  const { length } = problems
  useEffect(() => {
    document.title = `${length > 0 ? `(${length}) ` : ''}${page ? kinds[page].title : notFound} · NitroState`
  }, [page, length])
  return (
    <nav class="tabs" aria-label="Pages">
      {pages.map((one) => (
        <a href={hrefOf(one)} aria-current={one === page ? 'page' : undefined}>
          {kinds[one].title}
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

function Main({ children }: { readonly children: ComponentChildren }): VNode {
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
  return (
    <main class="stack" ref={main} tabIndex={-1}>
      {page !== 'overview' && <Outage />}
      <LeftEdits />
      <Outcomes>
        <ErrorBoundary>{children}</ErrorBoundary>
      </Outcomes>
    </main>
  )
}

/** The page that the address names, or a sentence that says what does not exist. */
function CurrentPage({ first, named, isMissing }: NamespaceChoice): VNode {
  const { isRoot } = useSession()
  const { page, path, query } = useRoute()
  const kind = page && kinds[page]
  const lacksNamespace = kind?.isInNamespace === true && !query.get('namespace')
  // For another user, an address without a namespace could mean another one.
  useLayoutEffect(() => {
    if (lacksNamespace) go(hrefWith({ namespace: first }), { replace: true })
  })
  if (page === undefined || path.length > kinds[page].depth) {
    return (
      <>
        <PageHead title={notFound} />
        <NoSuchPage />
      </>
    )
  }
  const { title, View, isInNamespace } = kinds[page]
  // The key closes what is open in another namespace, such as a dialog, when the browser goes back.
  if (!isInNamespace || !isMissing) return <View key={isInNamespace ? named : ''} />
  return (
    <>
      <PageHead title={title} />
      <p class="empty">
        {isRoot ? 'There is no namespace' : 'None of your roles allows you to see the namespace'} {nameText(named)}.
      </p>
      <p class="empty">
        <a class="button" href={hrefOf(page, [], { namespace: first })}>
          Open the namespace {first}
        </a>
      </p>
    </>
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
