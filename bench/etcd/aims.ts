/** The closing table of the comparison with etcd: the figures of the trials and of some loads, beside their aims. */
import { markdownTable, significant } from '../harness/markdown.ts'
import { median } from '../harness/spread.ts'
import type { Protocol } from './goals.ts'
import type { LoadRounds } from './report.ts'
import type { Aim, Measurement } from './trials/trial.ts'

const aimsOfLoads: readonly (readonly [
  load: string,
  protocol: Protocol,
  figure: 'perSecond' | 'leaderBytes',
  aim: Aim,
])[] = [
  ['put, 1000/100', 'native', 'perSecond', { ratio: true, least: 8 }],
  ['put, 1000/100', 'gRPC', 'perSecond', { ratio: true, least: 4.5 }],
  ['put, 1000/100', 'gRPC', 'leaderBytes', { ratio: true, most: 1.3 }],
  ['range 100 keys, linearizable, 100/10', 'native', 'perSecond', { ratio: true, least: 3 }],
  ['range 100 keys, linearizable, 100/10', 'gRPC', 'perSecond', { ratio: true, least: 3 }],
]

/** The medians of one system's loads that have an aim. `subjectOf` names its subject for a protocol. */
export function loadsWithAims(all: readonly LoadRounds[], subjectOf: (protocol: Protocol) => string): Measurement[] {
  return aimsOfLoads.flatMap(([title, protocol, figure, aim]): Measurement[] => {
    const rounds = all.find(({ load }) => load.title === title)?.rounds.get(subjectOf(protocol))
    if (rounds === undefined) return []
    const value = median(rounds.map((one) => one[figure]))
    if (figure === 'perSecond') return [[`${title}, ${protocol}: rate`, value, '/s', aim]]
    return [[`${title}, ${protocol}: the leader's memory`, value / 1e6, 'MB', aim]]
  })
}

export function aimTable(ours: readonly Measurement[], etcd: readonly Measurement[]): string {
  const shown = (value: number, suffix = ''): string => (Number.isFinite(value) ? `${significant(value)}${suffix}` : '')
  const rows = ours.map(([title, value, unit, aim]) => {
    const theirs = etcd.find(([other]) => other === title)?.[1] ?? Number.NaN
    const verdict = aim === undefined ? '' : verdictOn(aim, aim.ratio ? value / theirs : value)
    return [title, unit, shown(value), shown(theirs), shown(value / theirs, 'x'), verdict]
  })
  return markdownTable(['work', 'unit', 'NitroState', 'etcd', 'ratio', 'aim'], rows)
}

function verdictOn({ ratio, least = -Infinity, most = Infinity }: Aim, value: number): string {
  const bound = `${most === Infinity ? `at least ${least}` : `at most ${most}`}${ratio ? 'x' : ''}`
  if (Number.isNaN(value)) return `${bound}: not measured`
  return `${bound}: ${value >= least && value <= most ? 'met' : 'missed'}`
}
