/** Summarizes discovered instances per service, for `app.services()`. */
import type { Instance, ServiceSummary } from './discovery.ts'

/** Counts the instances and versions of each service, in the order of their names. */
export function summaryOf(instances: Iterable<Instance>): readonly ServiceSummary[] {
  const services = new Map<string, Instance[]>()
  for (const instance of instances) {
    const known = services.get(instance.service)
    if (known === undefined) services.set(instance.service, [instance])
    else known.push(instance)
  }
  return [...services]
    .map(([name, list]) => ({
      name,
      instances: list.length,
      versions: [...new Set(list.map(({ version }) => version))].sort(),
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}
