/** What apps announce to each other in their hellos. */
import { expect, test } from 'vitest'
import { appHello, readLimits } from '../../../src/platform/service/wire/limits.ts'

test('an app still announces the feature bit that apps of 0.5.0 read', () => {
  const hello = appHello(new Uint8Array(8), { messageBytesMax: 100, creditBytes: 50 })
  expect([...hello.extra]).toEqual([100, 50, 1])
  expect(readLimits(hello)).toEqual({ messageBytesMax: 100, creditBytes: 50 })
})

test('an app that announces only its limits is refused with the upgrade step', () => {
  expect(() => readLimits({ extra: Uint8Array.of(100, 50) })).toThrow('update its NitroState to 0.5.0')
})
