/** The discovery source of an app without a cluster, which finds only the app's own services. */
import type { AppServer } from './app-server.ts'
import type { ServiceSummary, Source } from './discovery/discovery.ts'
import { instanceAt, staticSource } from './discovery/fixed.ts'
import { inProcessAddress } from './app-server.ts'

export function localSource(server: () => AppServer | undefined): Source {
  const names = (): readonly string[] => server()?.dispatcher.services ?? []
  const source = staticSource((service) => {
    const metadata = names().includes(service) ? server()?.metadataOf(service) : undefined
    return metadata === undefined ? [] : [{ ...instanceAt(service, inProcessAddress), metadata }]
  })
  const one = (name: string): ServiceSummary => ({ name, instances: 1, versions: [] })
  const remark = 'without the option cluster or discovery, an app finds only its own services'
  return { ...source, services: () => Promise.resolve(names().map(one)), remark }
}
