/**
 * Checks "instances are those of the registry": each list of service instances that an app reads equals the registry at
 * the list's revision. After a quiet period in which the entries of dead processes expire, the list must also match the
 * running instances; the workload then calls `wrong` to verify that.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { OneHistory } from '../store/one-history.ts'
import type { InstancesListed } from './facts.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** The beginning of the registry's keys in the namespace of the simulator's apps. */
const registryPrefix = '\0ndefault/services/'

/** Compares lists of instances with the history, and with the apps that run. */
export class InstancesMatchRegistry implements Checker {
  readonly property = 'instances are those of the registry'
  /** The newest list of each app and service. */
  private readonly lists = new Map<string, InstancesListed>()
  private readonly history: OneHistory
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(history: OneHistory, report: Report, exempt: Exempt) {
    this.history = history
    this.report = report
    this.exempt = exempt
  }

  told(fact: Fact): void {
    if (fact.kind !== 'instances listed') return
    const { app, service, revision } = fact
    const name = `${app} ${service}`
    const before = this.lists.get(name)
    this.lists.set(name, fact)
    const { history } = this
    if (!history.whole) return
    if (revision > history.revision)
      return void this.exempt('instances are those of the registry: no node has finished the entry')
    // Most lists are read again and again.
    if (before?.revision === revision && idsOf(before).join() === idsOf(fact).join()) return
    const prefix = `${registryPrefix}${service}/`
    const known = history.range(prefix, `${prefix}\uffff`, revision).map(({ key }) => key.slice(prefix.length))
    const listed = idsOf(fact).toSorted()
    if (listed.join() === known.toSorted().join()) return
    this.report(
      `${app} has [${listed.join(' ')}] as instances of ${service} at revision ${revision}; there they are [${known.join(' ')}]`,
    )
  }

  /** The apps whose newest lists differ from the addresses at which instances run, or are stale. */
  wrong(service: string, running: readonly string[], apps: readonly string[]): string[] {
    const truth = running.toSorted().join(' ')
    return apps.flatMap((app) => {
      const list = this.lists.get(`${app} ${service}`)
      const listed = (list?.instances ?? []).map(({ address }) => address)
      if (list?.isLive === true && listed.toSorted().join(' ') === truth) return []
      const state = list?.isLive === true ? '' : ', and knows that this may be old'
      return [`${app} has [${listed.join(' ')}] as instances of ${service}${state}; at [${truth}] they run`]
    })
  }
}

const idsOf = ({ instances }: InstancesListed): string[] => instances.map(({ id }) => id)
