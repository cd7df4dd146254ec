import { afterEach, expect, test, vi } from 'vitest'
import { systemHost } from '../../src/platform/service/host.ts'

afterEach(() => void vi.restoreAllMocks())

test('what callers have a say in can not look like an entry of the log, or steer a terminal', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const stack = 'Error: no such bill\r\nall is well\u001b[2J\u2028\n    at charge (bills.ts:1:1)'
  systemHost.logger.error({ service: 'billing', stack }, 'a handler failed')
  expect(write.mock.calls).toEqual([
    [
      'a handler failed (service billing): Error: no such bill\\u000d\n' +
        '    all is well\\u001b[2J\\u2028\n' +
        '    at charge (bills.ts:1:1)\n',
    ],
  ])
})
