/** How BFT members that send invalid signatures are banned, and the metrics of BFT ordering. */
import { expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import type { Metrics } from '../../base/index.ts'
import type { Effects, FinalBlock, Note } from '../../consensus/simplex/index.ts'
import { PeerBans } from '../../src/replica/members/peer-bans.ts'
import { BftMetrics } from '../../src/replica/simplex/bft-metrics.ts'
import { VirtualTime } from '../net/schedulers.ts'

function counting() {
  const values: Record<string, number> = {}
  const add: Metrics['add'] = (name, amount = 1) => void (values[name] = (values[name] ?? 0) + amount)
  const metrics: Metrics = { add, set: (name, value) => void (values[name] = value), observe: (name) => add(name) }
  return { metrics, values }
}

test('a wrong signature cuts a peer off for a minute', async () => {
  const { metrics, values } = counting()
  const clock = new VirtualTime()
  const cutOff = new PeerBans({ clock, logger: silentLogger, metrics })
  cutOff.add('n4')
  await clock.pass(59_999)
  // The member is still banned, so this report is about an older message.
  cutOff.add('n4')
  expect([cutOff.refusal('n4')?.message, cutOff.refusal('n3')]).toEqual([
    'n4 has sent a wrong signature and is cut off for a minute',
    undefined,
  ])
  await clock.pass(1)
  expect(cutOff.refusal('n4')).toBeUndefined()
  expect(values).toEqual({ nitrostate_bft_peers_cut_off_total: 1 })
  cutOff.add('n4')
  expect([cutOff.refusal('n4')?.code, values]).toEqual(['MalformedFrame', { nitrostate_bft_peers_cut_off_total: 2 }])
})

test('the metrics count views, those given up, and what became final', () => {
  const { metrics, values } = counting()
  const measures = new BftMetrics(metrics)
  const blockOf = (batches: readonly string[]): FinalBlock => ({ block: { batches } }) as unknown as FinalBlock
  const certificateOf = (kind: string): Note => ({ type: 'certificate', certificate: { kind } }) as unknown as Note
  const add = (view: number, notes: readonly Note[], final: readonly FinalBlock[]): void =>
    measures.add({ notes, final } as unknown as Effects, view)
  add(7, [], [])
  expect(values).toEqual({})
  add(9, [certificateOf('nullify'), certificateOf('notarize')], [])
  add(10, [], [blockOf(['a', 'b']), blockOf([])])
  expect(values).toEqual({
    nitrostate_bft_views_total: 3,
    nitrostate_bft_views_given_up_total: 1,
    nitrostate_bft_blocks_final_total: 2,
    nitrostate_bft_batches_final_total: 2,
  })
})
