/** The closing table of the comparison with etcd: the figures of the trials and of some loads, beside their aims. */
import { markdownTable, significant } from '../harness/markdown.ts'
import { median, ratioRange, spread } from '../harness/spread.ts'
import type { Protocol } from './goals.ts'
import type { RaceLoad } from './loads.ts'
import type { LoadRounds } from './report.ts'
import type { Aim, Measurement } from './trials/trial.ts'

const aimsOfLoads: readonly (readonly [
  load: string,
  protocol: Protocol,
  figure: 'perSecond' | 'leaderBytes',
  aim: Aim,
])[] = [
  ['put, 1000/100', 'native', 'perSecond', { ratio: true, least: 8 }],
  ['put, 1000/100', 'gRPC', 'perSecond', { ratio: true, least: 5 }],
  ['put, 1000/100', 'gRPC', 'leaderBytes', { ratio: true, most: 1.3 }],
  ['range 100 keys, linearizable, 100/10', 'native', 'perSecond', { ratio: true, least: 3 }],
  ['range 100 keys, linearizable, 100/10', 'gRPC', 'perSecond', { ratio: true, least: 3 }],
]

export function hasAim(load: RaceLoad): boolean {
  return aimsOfLoads.some(([title]) => title === load.title)
}

/** Every round of one system's loads that have an aim. `subjectOf` names its subject for a protocol. */
export function loadsWithAims(all: readonly LoadRounds[], subjectOf: (protocol: Protocol) => string): Measurement[] {
  return aimsOfLoads.flatMap(([title, protocol, figure, aim]) => {
    const rounds = all.find(({ load }) => load.title === title)?.rounds.get(subjectOf(protocol)) ?? []
    return rounds.map(({ [figure]: value }): Measurement =>
      figure === 'perSecond'
        ? [`${title}, ${protocol}: rate`, value, '/s', aim]
        : [`${title}, ${protocol}: the leader's memory`, value / 1e6, 'MB', aim],
    )
  })
}

/** Has a column of medians for each system. The first is ours, and is divided by the one named `etcd`. */
export function aimTable(systems: ReadonlyMap<string, readonly Measurement[]>, etcd: string): string {
  const [ours = []] = systems.values()
  const figures = new Map(ours.map((one) => [one[0], one]))
  const rows = [...figures.values()].map(([title, , unit, aim]) => {
    const roundsOf = (all: readonly Measurement[] = []): number[] =>
      all.filter(([other]) => other === title).map(([, value]) => value)
    const [mine, theirs] = [roundsOf(ours), roundsOf(systems.get(etcd))]
    const ratios = ratioRange(mine, theirs).filter(Number.isFinite)
    const medians = [...systems.values()].map((all) => median(roundsOf(all)))
    return [
      title,
      unit,
      ...medians.map((value) => (Number.isNaN(value) ? '' : significant(value))),
      ratios.length > 0 ? spread(ratios, 'x') : '',
      String(mine.length),
      aim === undefined ? '' : verdictOn(aim, median(aim.ratio ? ratios : mine)),
    ]
  })
  return markdownTable(['work', 'unit', ...systems.keys(), 'ratio to etcd', 'rounds', 'aim'], rows)
}

function verdictOn({ ratio, least = -Infinity, most = Infinity }: Aim, value: number): string {
  const bound = `${most === Infinity ? `at least ${least}` : `at most ${most}`}${ratio ? 'x' : ''}`
  if (Number.isNaN(value)) return `${bound}: not measured`
  return `${bound}: ${value >= least && value <= most ? 'met' : 'missed'}`
}
