/** The scenario `bundle` replaces the package under a real process. */
import { expect, onTestFinished, test, vi } from 'vitest'

test('loading ahead is planned once, and keeps no process running', async () => {
  // The setup of the tests has supplied the code already, so this takes a fresh copy of the module.
  const { loadStoreAhead } = await import(new URL('../../src/store/create-store.ts?fresh', import.meta.url).href)
  const timers = vi.spyOn(globalThis, 'setTimeout')
  onTestFinished(() => timers.mockRestore())
  loadStoreAhead()
  loadStoreAhead()
  const planned = timers.mock.results.map(({ value }) => value)
  for (const timer of planned) clearTimeout(timer)
  expect(planned.map((timer) => timer.hasRef())).toEqual([false])
})
