/** The discovery source of an app without a cluster, which finds only the app's own services. */
import type { Answering } from './answering.ts'
import type { ServiceSummary, Source } from './discovery/discovery.ts'
import { instanceAt, listed } from './discovery/fixed.ts'
import { nowhere } from './answering.ts'

export function ownSource(answering: () => Answering | undefined): Source {
  const names = (): readonly string[] => answering()?.serving.services ?? []
  const source = listed((service) => {
    const metadata = names().includes(service) ? answering()?.metadataOf(service) : undefined
    return metadata === undefined ? [] : [{ ...instanceAt(service, nowhere), metadata }]
  })
  const one = (name: string): ServiceSummary => ({ name, instances: 1, versions: [] })
  const remark = 'without the option cluster or discovery, an app finds only its own services'
  return { ...source, services: () => Promise.resolve(names().map(one)), remark }
}
