/** The dashboard's Data page: keys, documents, locks, jobs, leases and watches, limited to those that the user may see. */
import type { VNode } from 'preact'
import { PageHead } from '../components/layout.tsx'
import { useSession } from '../session/session.ts'
import { KeyBrowser } from './browser.tsx'
import { TabbedViews } from './controls.tsx'
import { Documents } from './documents.tsx'
import { Jobs } from './jobs.tsx'
import { Leases } from './leases.tsx'
import { Locks } from './locks.tsx'
import { InternalProvider } from './show-internal.tsx'
import { Watches } from './watches.tsx'

const forAll = { Keys: KeyBrowser, Documents, Locks, Jobs }
const forRoot = { ...forAll, Leases, Watches }

export function DataPage(): VNode {
  return (
    <InternalProvider>
      <PageHead title="Data" />
      <TabbedViews page="data" label="Parts of Data" views={useSession().isRoot ? forRoot : forAll} />
    </InternalProvider>
  )
}
