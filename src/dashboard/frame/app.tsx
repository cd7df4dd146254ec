/** Connects, and shows the page that the URL names. */
import type { VNode } from 'preact'
import { connect } from '../../client/web.ts'
import { AccessPage } from '../access/page.tsx'
import { DataPage } from '../data/page.tsx'
import { OverviewPage } from '../overview/page.tsx'
import { Tabs } from '../parts/layout.tsx'
import { useLive } from '../parts/live.ts'
import { Loaded } from '../parts/notice.tsx'
import { hrefOf, pages, useRoute } from '../parts/route.ts'
import { ServicesPage } from '../services/page.tsx'
import { rightsOf } from '../session/rights.ts'
import { SessionContext } from '../session/session.ts'
import type { Session } from '../session/session.ts'
import { userReading, whoIs } from '../session/who.ts'

const views = { overview: OverviewPage, data: DataPage, services: ServicesPage, access: AccessPage }
const titles = { overview: 'Overview', data: 'Data', services: 'Services', access: 'Access' }

export function App(): VNode {
  const { page } = useRoute()
  const live = useLive<Session>(async ({ show }) => {
    const { readOnly } = (await (await fetch('settings.json')).json()) as { readOnly: boolean }
    const client = await connect({ endpoints: [new URL('v1/link', location.href).href], name: 'dashboard' })
    const rights = rightsOf(await whoIs(client), readOnly)
    show(() => ({ ...rights, client, users: userReading(client), readOnly, namespace: 'default' }))
  }, [])
  const View = views[page]
  const tabs = pages.map((one) => ({ title: titles[one], href: hrefOf(one), isCurrent: one === page }))
  return (
    <>
      <header class="top">
        <a class="brand" href="#/overview">
          <img src="icon.svg" alt="" width="26" height="26" />
          NitroState
        </a>
        <Tabs label="Pages" tabs={tabs} />
      </header>
      <main class="stack">
        <Loaded live={live}>
          {(session) => (
            <SessionContext.Provider value={session}>
              <View />
            </SessionContext.Provider>
          )}
        </Loaded>
      </main>
    </>
  )
}
