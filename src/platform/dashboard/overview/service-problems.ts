/** Detects problems with services and their hosts, for the dashboard's Overview page. */
import { causeOf, crashLoopOf } from '../../runner/deploy/index.ts'
import type { HostState, Instance, ServiceState } from '../../runner/deploy/index.ts'
import { counted, durationText, pastText } from '../components/format.ts'
import { commandIn } from '../services/model.ts'
import type { Service } from '../services/model.ts'
import { shownName, subject } from './problem.ts'
import type { Finding } from './problem.ts'

export interface ServicesStatus {
  readonly services: readonly Service[]
  /** Undefined if the user may not read hosts. */
  readonly hosts: readonly HostState[] | undefined
  /** True if the cluster was restored from a backup and therefore starts no services. */
  readonly standsStill: boolean
  readonly now: number
}

/** How long a crash is still reported although the instance is ready again. */
const recentMs = 60_000

export function serviceProblems({ services, hosts, standsStill, now }: ServicesStatus): readonly Finding[] {
  const wanted = services.filter(({ run }) => run?.wanted?.running === true && run.wanted.instances !== 0)
  const waiting = `${counted(wanted.length, 'service')} should run here.`
  // A shared cause is reported once, however many services it affects.
  if (standsStill) {
    return [
      {
        id: 'standstill',
        tone: 'warn',
        what: 'Services are paused',
        follows: `This cluster is a restored backup, which starts nothing by itself. ${waiting}`,
        helps: 'Unless this is a test copy, resume them.',
        command: ['nitrostate', 'service', 'host', 'resume'],
      },
    ]
  }
  if (wanted.length > 0 && hosts?.every(({ host }) => host === undefined) === true) {
    return [
      {
        id: 'runners',
        tone: 'bad',
        what: 'No runner is there',
        follows: `${waiting} Running instances may continue, but none is started or restarted.`,
        helps: 'Start a server with --services, or "nitrostate service runner" on the machine that is to run them.',
      },
    ]
  }
  const lost = (hosts ?? []).filter(({ host, placed }) => host === undefined && placed.length > 0)
  const stranded = wanted.filter((service) => isStranded(service, lost))
  return [
    ...lost.map((host) =>
      lostHost(
        host,
        stranded.filter((service) => placedOn([host], service) > 0),
      ),
    ),
    ...wanted.flatMap((one) => (one.run && !stranded.includes(one) ? problemsOfService(one, one.run, now) : [])),
  ]
}

function placedOn(hosts: readonly HostState[], { name, run }: Service): number {
  return hosts.flatMap(({ placed }) => placed.filter((one) => one.name === name && one.namespace === run?.namespace))
    .length
}

/** Whether the lost hosts explain all that is wrong with a service. */
function isStranded(service: Service, lost: readonly HostState[]): boolean {
  const { condition, ready, wanted = 0, run } = service
  if ((condition !== 'down' && condition !== 'degraded') || run?.instances.some(isCrashing)) return false
  return placedOn(lost, service) >= Math.max(1, wanted - ready)
}

const servicesNamedMax = 5

function lostHost({ name, placed }: HostState, stranded: readonly Service[]): Finding {
  const down = stranded.filter(({ ready }) => ready === 0)
  const degraded = stranded.filter(({ ready }) => ready > 0)
  const effect = (some: readonly Service[], one: string, many: string): string => {
    if (some.length > servicesNamedMax) return `${counted(some.length, 'service')} ${many}. `
    const named = some.map(({ name, run }) => ({ name: run ? shownName(run) : name }))
    return some.length === 0 ? '' : `${subject(named, one, many)}. `
  }
  return {
    id: `host/${name}`,
    tone: down.length > 0 ? 'bad' : 'warn',
    what: `The host ${name} is lost`,
    follows:
      `It had ${counted(placed.length, 'instance')}. ` +
      effect(down, 'is down', 'are down') +
      effect(degraded, 'lacks instances', 'lack instances') +
      'After 15 s, instances move to other hosts that have capacity.',
    helps: 'Start its runner again, which adopts the processes that still run.',
    command: ['nitrostate', 'service', 'host', 'list'],
  }
}

/** Between two attempts it is `crashing`, and during one `starting`. */
const isCrashing = ({ state, last }: Instance): boolean =>
  state === 'crashing' || state === 'unbuilt' || (state === 'starting' && last !== undefined)

/** Describes an instance that hangs or crashes. `count` says how many are ready. */
function troubleOfInstances(
  run: ServiceState,
  count: string,
  now: number,
): Pick<Finding, 'what' | 'at' | 'follows' | 'helps'> | undefined {
  const { wanted, instances } = run
  const name = shownName(run)
  const hung = instances.find(({ isHung }) => isHung)
  if (hung !== undefined) {
    return {
      what: `${name} hangs`,
      follows: `${count}: instance ${hung.instance} has left the registry, and does not answer.`,
      helps:
        wanted?.restartHung === true
          ? 'The runner restarts it.'
          : 'Restart it. With --restart-hung, the runner does that.',
    }
  }
  const loop = crashLoopOf(run, now)
  const helps =
    loop === undefined || wanted?.autoRollback === true
      ? 'Its log says why. The runner starts it again by itself, after longer and longer pauses.'
      : 'Its log says why. It is only restarted; with --auto-rollback, a new release that keeps crashing is rolled back.'
  const crashing = instances.find(isCrashing)
  if (crashing === undefined) {
    if (loop === undefined) return undefined
    // The cause may have been mended since, so this says only when it last happened.
    const at = Math.max(...instances.map(({ last }) => last?.at ?? 0))
    return { what: `${name} last crashed`, at, follows: `${count}, but ${loop}.`, helps }
  }
  const { instance, last, restarts } = crashing
  const end =
    last === undefined
      ? 'does not start'
      : `ended with ${causeOf(last)} at ${pastText(last.at, now)} (${durationText(now - last.at)} ago)`
  const again = restarts > 0 ? `, after ${counted(restarts, 'restart')}` : ''
  return { what: `${name} is crashing`, follows: `${count}: instance ${instance} ${end}${again}.`, helps }
}

function problemsOfService({ ready, wanted, condition }: Service, run: ServiceState, now: number): readonly Finding[] {
  const { namespace, progress, revision, instances } = run
  const name = shownName(run)
  const count = `${ready} of ${wanted} ${ready === 1 ? 'is' : 'are'} ready`
  const good = progress?.good ?? 0
  const tone: Finding['tone'] = ready === 0 ? 'bad' : 'warn'
  const common = {
    id: `service/${name}`,
    tone,
    target: { page: 'services', namespace, name: run.name } as const,
    goodRelease: good > 0 && good !== run.wanted?.release ? good : undefined,
    command: commandIn(namespace, 'logs', run.name),
  }
  const failure = progress?.revision === revision ? progress.failure : undefined
  if (failure !== undefined) {
    const hasNoRoom = failure.code === 'NoRoom'
    const instead = common.goodRelease !== undefined && ready > 0 ? `Release ${good} runs in its place` : count
    return [
      {
        ...common,
        at: progress?.since,
        follows: `${instead}. Cause: ${failure.message.replace(/\.$/, '')}.`,
        what: hasNoRoom ? `${name} found no room` : `Release ${run.wanted?.release} of ${name} failed`,
        helps: hasNoRoom ? 'Add or resume a host, or ask for less.' : 'Its log says why. Fix that, and run it again.',
        ...(hasNoRoom ? { command: ['nitrostate', 'service', 'host', 'list'] } : {}),
      },
    ]
  }
  const trouble = troubleOfInstances(run, count, now)
  if (trouble !== undefined) return [{ ...common, ...trouble }]
  if (condition === 'down' || condition === 'degraded') {
    const what = `${name} ${ready === 0 ? 'is down' : 'lacks instances'}`
    const follows = `${count}.`
    return [
      {
        ...common,
        what,
        follows,
        helps: 'See its instances and their hosts.',
        command: commandIn(namespace, 'services', run.name),
      },
    ]
  }
  const { instance, last } =
    instances.find((one) => one.state === 'ready' && now - (one.last?.at ?? -Infinity) < recentMs) ?? {}
  if (last === undefined) return []
  const what = `Instance ${instance} of ${name} ended with ${causeOf(last)}`
  return [
    {
      ...common,
      tone: 'warn',
      what,
      at: last.at,
      follows: `It was started again, and ${count}.`,
      helps: 'Its log says why.',
    },
  ]
}
