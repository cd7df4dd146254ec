import { expect, test, vi } from 'vitest'
import { systemScheduler } from '../../base/index.ts'
import type { Engine, Store } from '../../src/api/index.ts'
import { createStore, hostOf } from '../../src/store/index.ts'

const engine = {} as Engine

function newStore(scheduler = systemScheduler): Store {
  return createStore(engine, { clock: { monotonicMs: () => 7, wallMs: () => 7 }, scheduler })
}

test('a store, its proxies and objects that inherit from it have one host, with its engine and its time', () => {
  const store = newStore()
  const host = hostOf(store)
  expect(hostOf(new Proxy(store, {}))).toBe(host)
  expect(hostOf(Object.create(store))).toBe(host)
  expect(host.engine).toBe(engine)
  expect(host.time.clock.monotonicMs()).toBe(7)
})

test.each([
  ['a wrapper', {}],
  ['a wrapper with a host name', { host: 'db.example' }],
  ['a mock that refuses unknown fields', new Proxy({}, { get: () => expect.unreachable() })],
])("%s keeps a host of its own, with the system's time and no engine", (_, other) => {
  const host = hostOf(other as Store)
  expect(hostOf(other as Store)).toBe(host)
  expect(host.engine).toBeUndefined()
  expect(host.time.scheduler).toBe(systemScheduler)
})

test('a shared part is made once for each host and each function', () => {
  const [one, other] = [newStore(), newStore()]
  const createSet = () => new Set()
  const set = hostOf(one).shared(createSet, one)
  expect(hostOf(one).shared(createSet, one)).toBe(set)
  expect(hostOf(one).shared(() => new Set(), one)).not.toBe(set)
  expect(hostOf(other).shared(createSet, other)).not.toBe(set)
})

test('a closed host cancels its timers, and starts no more', () => {
  const cancel = vi.fn()
  const after = vi.fn(() => ({ cancel }))
  const host = hostOf(newStore({ ...systemScheduler, after }))
  host.time.afterWhileOpen(1, () => {})
  host.close()
  host.time.afterWhileOpen(1, () => {})
  expect([after.mock.calls.length, cancel.mock.calls.length]).toEqual([1, 1])
})
