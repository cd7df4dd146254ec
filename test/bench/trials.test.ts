/** The load at a fixed rate, and the table of aims. */
import { expect, test } from 'vitest'
import { aimTable } from '../../bench/etcd/aims.ts'
import { startAtRate } from '../../bench/etcd/trials/fixed-rate.ts'
import { pause } from '../../src/waiting/index.ts'
import { VirtualTime } from '../net/schedulers.ts'

test('a stall counts for every request that arrives during it', async () => {
  const time = new VirtualTime()
  const stall = pause(time, 800)
  const stop = startAtRate({ clock: time, scheduler: time }, 100, (number) =>
    number === 99 ? Promise.reject(new Error('lost')) : stall,
  )
  await time.pass(995)
  expect(await stop()).toEqual({ p50Ms: 300, p99Ms: 790, longestMs: 800, failed: 1 })
})

test('an aim is judged by the ratio or by our own figure, and a ratio without etcd not at all', () => {
  const ours = [
    ['a', 6, 's', { ratio: true, most: 0.7 }],
    ['b', 6, 's', { most: 2 }],
    ['c', 6, '/s', { ratio: true, least: 3 }],
  ]
  const etcd = [
    ['b', 10, 's'],
    ['a', 10, 's'],
  ]
  const table = aimTable(new Map(Object.entries({ ours, etcd })), 'etcd')
  expect(table.match(/at (?:most|least).*\w/g)).toEqual([
    'at most 0.7x: met',
    'at most 2: missed',
    'at least 3x: not measured',
  ])
})

test('each system has its median, and the ratio is the quotient of ours and that of etcd', () => {
  const rounds = (...values) => values.map((value) => ['a', value, 's', { ratio: true, most: 0.7 }])
  const systems = {
    ours: rounds(100, 400, 300),
    release: rounds(700, 900, 800),
    etcd: rounds(200, 800, 300),
    floor: [],
  }
  const row = aimTable(new Map(Object.entries(systems)), 'etcd').split('\n')[2]
  expect(row.replaceAll(/ +/g, ' ')).toBe(
    '| a | s | 300 | 800 | 300 | | 1.00x (0.50-1.00) | 3 | at most 0.7x: missed |',
  )
})
