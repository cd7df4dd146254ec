/** The dashboard's Services page: `#/services`, `#/services?tab=hosts` and `#/services/NAME`. */
import type { VNode } from 'preact'
import { PageHead, Tabs } from '../components/layout.tsx'
import { NoSuchPage } from '../components/missing.tsx'
import { Failure } from '../components/notice.tsx'
import { hrefOf, useRoute } from '../components/route.ts'
import { useSession } from '../session/session.ts'
import { useFleet } from './fleet.tsx'
import { Hosts } from './hosts.tsx'
import { ServiceList } from './list.tsx'
import { OneService } from './service.tsx'

export function ServicesPage(): VNode {
  const { namespace } = useSession()
  const { services, hosts, seesHosts, error } = useFleet()
  const { path, query } = useRoute()
  const [name] = path
  const service = services?.find((one) => one.name === name)
  if (service !== undefined) return <OneService key={`${namespace}/${name}`} service={service} tab={query.get('tab')} />
  const atHosts = hosts !== undefined && query.get('tab') === 'hosts'
  const tabs = [
    { title: 'Services', href: hrefOf('services'), isCurrent: !atHosts && name === undefined },
    { title: 'Hosts', href: hrefOf('services', [], { tab: 'hosts' }), isCurrent: atHosts },
  ]
  const content = (): VNode | false => {
    if (services === undefined || (seesHosts && hosts === undefined))
      return error === undefined && <p class="empty">Loading…</p>
    if (name === undefined && atHosts) return <Hosts hosts={hosts} />
    if (name === undefined) return query.has('tab') ? <NoSuchPage /> : <ServiceList services={services} />
    return (
      <p class="empty">
        The namespace {namespace} has no service {name} that you may see.
      </p>
    )
  }
  return (
    <>
      <PageHead title="Services" />
      {hosts !== undefined && <Tabs label="Services and hosts" tabs={tabs} />}
      <Failure error={error} />
      {content()}
    </>
  )
}
