import { scheduler } from 'node:timers/promises'
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { systemRandom, systemScheduler } from '../../base/index.ts'

test('the end of a task comes when no promise is left to settle, and before the end of the turn', async () => {
  const order: string[] = []
  await new Promise<void>((resolve) => {
    systemScheduler.endOfTurn(() => {
      systemScheduler.endOfTurn(() => {
        order.push('turn')
        resolve()
      })
      systemScheduler.endOfTask?.(() => void order.push('task'))
      void (async (): Promise<void> => {
        for (let i = 0; i < 5; i++) await Promise.resolve()
        order.push('promises')
      })()
    })
  })
  expect(order).toEqual(['promises', 'task', 'turn'])
})

describe.each([
  ['endOfTurn', globalThis, 'setImmediate'],
  ['endOfTask', process, 'nextTick'],
])('%s', (moment, holder, name) => {
  // Vitest replaces `nextTick` while it reports the start of a test, and puts it back a tick later.
  beforeEach(() => scheduler.yield())

  test(`comes once while ${name} is faked, whether or not the fake calls back`, async () => {
    const run = vi.fn()
    const fake = vi.spyOn(holder, name).mockImplementation(() => {})
    systemScheduler[moment](run)
    await Promise.resolve()
    const held = fake.mock.calls.map(([callback]) => callback)
    fake.mockRestore()
    await scheduler.yield()
    expect(run).toHaveBeenCalledOnce()
    for (const callback of held) callback()
    expect(run).toHaveBeenCalledOnce()
  })

  test(`comes once ${name} is real again, even if the package was loaded under a fake`, async () => {
    const run = vi.fn()
    const real = holder[name]
    const fake = (...given) => holder[name] === fake && real(...given)
    holder[name] = fake
    const loaded = await import(`../../base/system.ts?${moment}`).finally(() => (holder[name] = real))
    loaded.systemScheduler[moment](run)
    await scheduler.yield()
    expect(run).toHaveBeenCalledOnce()
  })
})

test('random bytes are filled beyond 64 KiB', () => {
  const bytes = systemRandom.bytes(140_000)
  for (const at of [0, 65_536, 139_900]) expect(bytes.subarray(at, at + 100).some(Boolean)).toBe(true)
})

test('short random values never repeat, and each has a buffer of its own', () => {
  const values = Array.from({ length: 2_000 }, (_, at) => systemRandom.bytes(12 + (at % 5)))
  const halves = values.flatMap((bytes) => [bytes.subarray(0, 6).join(), bytes.subarray(-6).join()])
  expect(new Set([...halves, '0,0,0,0,0,0']).size).toBe(halves.length + 1)
  expect(values.every((bytes, at) => bytes.length === 12 + (at % 5) && bytes.buffer.byteLength === bytes.length)).toBe(
    true,
  )
})

test('pooled random bytes are not used in a later millisecond, as they would be after a memory snapshot', () => {
  const now = vi.spyOn(Date, 'now').mockReturnValue(1)
  const generate = vi.spyOn(crypto, 'getRandomValues')
  onTestFinished(() => [now, generate].forEach((spy) => spy.mockRestore()))
  systemRandom.bytes(16)
  systemRandom.bytes(16)
  expect(generate).toHaveBeenCalledTimes(1)
  now.mockReturnValue(2)
  systemRandom.bytes(16)
  expect(generate).toHaveBeenCalledTimes(2)
})
