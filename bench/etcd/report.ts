/** Renders the results of the etcd comparison as Markdown tables. */
import { record } from '../harness/budget.ts'
import { markdownTable, significant } from '../harness/markdown.ts'
import { median, ratioRange, spread } from '../harness/spread.ts'
import type { CheckPerf } from './check-perf.ts'
import { stretchGoalsOf, goalsOf } from './goals.ts'
import type { Protocol } from './goals.ts'
import type { RaceLoad } from './loads.ts'
import type { Figures } from './measure.ts'

/** All rounds of one load, by subject. */
export interface LoadRounds {
  readonly load: RaceLoad
  readonly rounds: ReadonlyMap<string, readonly Figures[]>
}

/**
 * A row is generator-bound if the generator uses more than `shareMax` of all CPU time, or more than `coreMax` of its
 * core.
 */
const shareMax = 0.4
const coreMax = 0.9

/** Whether the load generator, and not the servers, may have been the bottleneck. */
export function isGeneratorBound(figures: readonly Figures[]): boolean {
  const over = (column: 'generatorShare' | 'generatorCore', most: number): boolean =>
    median(figures.map((one) => one[column])) > most
  return over('generatorShare', shareMax) || over('generatorCore', coreMax)
}

/** Throughput and latency, one row a load and subject. */
export function speedTable(all: readonly LoadRounds[]): string {
  const head = ['load', 'subject', 'op/s', 'p50 ms', 'p99 ms', 'failed', 'note']
  return markdownTable(
    head,
    rowsOf(all, (figures) => [
      ...(['perSecond', 'p50Ms', 'p99Ms'] as const).map((column) => spread(figures.map((one) => one[column]))),
      String(figures.reduce((sum, { failed }) => sum + failed, 0)),
      isGeneratorBound(figures) ? 'generator-bound' : '',
    ]),
  )
}

/** CPU seconds per 1000 operations and memory: medians of the rounds. */
export function costTable(all: readonly LoadRounds[]): string {
  const cpu = { leaderCpu: 'leader', followersCpu: 'followers', serversCpu: 'servers', generatorCpu: 'generator' }
  const shares = { generatorShare: 'generator share', generatorCore: 'of its core', machineShare: 'of the machine' }
  const memory = { leaderBytes: 'leader MB', followerBytes: 'follower MB' }
  const head = ['load', 'subject', ...Object.values(cpu), ...Object.values(shares), ...Object.values(memory)]
  const columns =
    <Column extends keyof Figures>(names: Readonly<Record<Column, string>>, format: (value: number) => string) =>
    (figures: readonly Figures[]): string[] =>
      (Object.keys(names) as Column[]).map((column) => format(median(figures.map((one) => one[column]))))
  const parts = [
    columns(cpu, precise),
    columns(shares, (value) => `${Math.round(value * 100)} %`),
    columns(memory, (value) => String(Math.round(value / 1e6))),
  ]
  return markdownTable(
    head,
    rowsOf(all, (figures) => parts.flatMap((part) => part(figures))),
  )
}

/** The ratios of our subjects to etcd. The keys of `protocols` are our subjects. */
export function ratioTable(all: readonly LoadRounds[], etcd: string, protocols: ReadonlyMap<string, Protocol>): string {
  const head = ['load', 'to etcd', 'op/s', 'p50', 'p99', 'CPU of servers', 'goal', 'note']
  const rows = all.flatMap(({ load, rounds }) =>
    [...protocols].flatMap(([subject, protocol]) => {
      const ours = rounds.get(subject) ?? []
      const theirs = rounds.get(etcd) ?? []
      if (ours.length === 0 || theirs.length === 0) return []
      const ratios = ratiosOf(ours, theirs)
      const bound = [...(isGeneratorBound(ours) ? ['us'] : []), ...(isGeneratorBound(theirs) ? ['etcd'] : [])]
      return [
        [
          load.title,
          subject,
          ...compared.map((column) => spread(ratios[column], 'x')),
          verdict(load, protocol, ours, theirs),
          bound.length > 0 ? `generator-bound: ${bound.join(', ')}` : '',
        ],
      ]
    }),
  )
  return markdownTable(head, rows)
}

const compared = ['perSecond', 'p50Ms', 'p99Ms', 'serversCpu'] as const
type Compared = Record<(typeof compared)[number], number[]>

/** The {@link ratioRange} of each figure. */
export function ratiosOf(ours: readonly Figures[], theirs: readonly Figures[]): Compared {
  const of = (column: keyof Compared): number[] =>
    ratioRange(
      ours.map((one) => one[column]),
      theirs.map((one) => one[column]),
    )
  return { perSecond: of('perSecond'), p50Ms: of('p50Ms'), p99Ms: of('p99Ms'), serversCpu: of('serversCpu') }
}

/** Each goal of a row and whether it is met, as text; empty for a row without goals. */
export function verdict(
  load: RaceLoad,
  protocol: Protocol,
  ours: readonly Figures[],
  theirs: readonly Figures[],
): string {
  const goals = goalsOf(load, protocol).map(({ figure, budget }) => {
    const [mine, others] = [ours, theirs].map((rounds) => significant(median(rounds.map((one) => one[figure]))))
    const [title, unit] = figure === 'perSecond' ? ['op/s', '/s'] : [figure.slice(0, 3), ' ms']
    return `${title} ${record(budget, ratiosOf(ours, theirs)[figure], `${mine} to ${others}${unit}`)}`
  })
  const aims = stretchGoalsOf(load, protocol).map(({ figure, title, least = 0, most = Number.POSITIVE_INFINITY }) => {
    const ratio = median(ratiosOf(ours, theirs)[figure])
    return `aim ${title}: ${ratio >= least && ratio <= most ? 'met' : 'missed'}`
  })
  return [...goals, ...aims].join('; ')
}

/** What etcd's own tool measured. */
export function checkPerfTable(outcomes: readonly CheckPerf[]): string {
  const head = ['etcdctl check perf, xl', 'puts/s', 'slowest ms', 'stddev ms', 'servers', 'etcdctl', 'etcdctl share']
  const rows = outcomes.map(({ system, perSecond, slowestSeconds, stddevSeconds, serversCpu, generatorCpu }) => [
    system,
    ...[perSecond, slowestSeconds * 1000, stddevSeconds * 1000].map(significant),
    ...[serversCpu, generatorCpu].map(precise),
    `${Math.round((100 * generatorCpu) / (generatorCpu + serversCpu))} %`,
  ])
  return markdownTable(head, rows)
}

function rowsOf(all: readonly LoadRounds[], cells: (figures: readonly Figures[]) => readonly string[]): string[][] {
  return all.flatMap(({ load, rounds }) =>
    [...rounds].map(([subject, figures]) => [load.title, subject, ...cells(figures)]),
  )
}

/** Formats a number with three significant digits, however small it is. */
function precise(value: number): string {
  return String(Number(value.toPrecision(3)))
}
