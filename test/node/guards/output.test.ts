/** Methods that log while an error tracker captures their output. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { encodeValue, systemClock } from '../../../base/index.ts'
import { flagsUpTo } from '../../../execution/index.ts'
import { ContainingGuard } from '../../../src/node/containment/guards/containing-guard.ts'
import { methodGuard, strictMethodGuard } from '../../../src/node/containment/method-guard.ts'
import { lastFlagOf } from '../../compat/flags.ts'
import { MachineHarness, call, codeOf } from '../../execution/harness.ts'

const releasedFlags = flagsUpTo(lastFlagOf({ version: '0.3.0' }))
const track = () => crypto.randomUUID()

function run(method, guard = methodGuard, flags = flagsUpTo()) {
  const box = new MachineHarness({ guard, flags, programs: [{ name: 'user', version: 1, methods: { method } }] })
  return codeOf(box.run(call('user', 'method', encodeValue(null))))
}

function replace(holder, name, descriptor) {
  const before = Object.getOwnPropertyDescriptor(holder, name)
  Object.defineProperty(holder, name, { configurable: true, ...descriptor })
  onTestFinished(() => void (before ? Object.defineProperty(holder, name, before) : delete holder[name]))
}

test.each([
  ['warn', 'ok', console],
  ['assert', 'NonDeterministic', console],
  ['write', 'NonDeterministic', process.stdout],
  ['write', 'NonDeterministic', process.stderr],
])('a tracker may capture %s, and logs of 0.3.0 keep their results', (name, oldInTestMode, holder) => {
  replace(holder, name, { value: track, writable: true })
  const method = () => void holder[name]('low stock')
  const guards = [methodGuard, strictMethodGuard]
  expect(guards.map((guard) => run(method, guard))).toEqual(['ok', 'ok'])
  expect(guards.map((guard) => run(method, guard, releasedFlags))).toEqual(['NonDeterministic', oldInTestMode])
  expect(holder[name]).toBe(track)
})

test('the guards hold again after a line, also if the tracker threw', () => {
  replace(console, 'warn', { value: () => JSON.parse('{'), writable: true })
  const method = () => {
    try {
      console.warn('low stock')
    } catch {
      track()
    }
  }
  expect(run(method)).toBe('NonDeterministic')
})

test('the setter of a tracker is not called', () => {
  const accessors = { get: () => track, set: vi.fn() }
  replace(console, 'warn', accessors)
  expect(run(() => console.warn('low stock'))).toBe('ok')
  expect(accessors.set).not.toHaveBeenCalled()
  expect(Object.getOwnPropertyDescriptor(console, 'warn')).toMatchObject(accessors)
})

test("a method is warned of its own promises, but not of a tracker's", () => {
  replace(console, 'warn', { value: () => void Promise.resolve(), writable: true })
  const warn = vi.fn()
  const guard = new ContainingGuard(methodGuard, { warn }, systemClock)
  run(() => console.warn('low stock'), guard)
  expect(warn).not.toHaveBeenCalled()
  run(() => (console.warn('low stock'), void Promise.resolve()), guard)
  expect(warn).toHaveBeenCalledOnce()
})
