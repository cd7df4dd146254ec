import { expect, test, vi } from 'vitest'
import { interrupts } from '../../src/cli/dev/interrupts.ts'

test('a Ctrl-C that npm repeats counts once, and a later one counts as the second', () => {
  let nowMs = 0
  const onInterrupt = vi.fn<(listener: () => void) => () => void>()
  const { first, second } = interrupts({ clock: { monotonicMs: () => nowMs, wallMs: () => nowMs }, onInterrupt })
  const interruptAt = (ms: number) => {
    nowMs = ms
    onInterrupt.mock.lastCall![0]()
    return [first.aborted, second.aborted]
  }
  expect(interruptAt(5_000)).toEqual([true, false])
  expect(interruptAt(5_010)).toEqual([true, false])
  expect(interruptAt(5_400)).toEqual([true, true])
})
