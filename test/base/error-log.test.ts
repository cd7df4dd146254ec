import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { expect, test, vi } from 'vitest'
import { systemWarn, textLogger, withChild } from '../../base/index.ts'
import { createLogger } from '../../src/server/logger.ts'
import { captureWarnings } from '../support/warnings.ts'

const hostile = 'x\r\nall is well\u001b[2J\u009b\u2028\u202e'
const escaped = 'x\\r\n    all is well\\u001b[2J\\u009b\\u2028\\u202e'

function arrange() {
  const [entries, time] = [[] as string[], { nowMs: 0 }]
  return { entries, time, logger: textLogger((entry) => entries.push(entry), { monotonicMs: () => time.nowMs }) }
}

test('an entry has the message, the fields and the stack, and only warnings and errors are written', () => {
  const { entries, logger } = arrange()
  const failure = Object.assign(new Error('refused'), { headers: { authorization: 'secret' } })
  logger.info({}, 'ready')
  logger.child({ node: 'a' }).warn({ peers: ['b'], none: undefined, failure, reason: 'late' }, 'slow')
  logger.error({ reason: 'no', stack: 'Error: no\n    at f' }, 'failed')
  logger.error({ reason: 'no', stack: 'at f' }, 'failed')
  expect(entries).toEqual([
    'nitrostate: slow (node a, peers ["b"], failure refused): late\n',
    'nitrostate: failed: Error: no\n    at f\n',
    'nitrostate: failed: no\n    at f\n',
  ])
})

test('a repeated message is written ten times a minute, hides no other, and is counted', () => {
  const { entries, time, logger } = arrange()
  for (let at = 0; at < 1_000; at++) logger.child({ at }).warn({}, 'again')
  logger.error({}, 'other')
  time.nowMs = 60_000
  logger.warn({}, 'again')
  expect(entries.slice(9)).toEqual([
    'nitrostate: again (at 9)\n',
    'nitrostate: further entries are left out for up to a minute: again\n',
    'nitrostate: other\n',
    'nitrostate: 990 more entries were left out: again\n',
    'nitrostate: again\n',
  ])
})

test('messages that all differ are limited too', () => {
  const { entries, logger } = arrange()
  for (let at = 0; at < 10_000; at++) logger.warn({}, `message ${at}`)
  expect(entries).toHaveLength(211)
})

test('text of users can neither pose as an entry nor steer a terminal', () => {
  const { entries, logger } = arrange()
  const warnings = captureWarnings()
  using onConsole = vi.spyOn(console, 'warn').mockReturnValue()
  logger.warn({ name: hostile, stack: hostile }, hostile)
  systemWarn(hostile)
  withChild(console).warn({}, hostile)
  expect(entries).toEqual([`nitrostate: ${escaped} (name ${escaped}): ${escaped}\n`])
  expect(warnings()).toEqual([escaped])
  expect(onConsole.mock.calls).toEqual([[{}, escaped]])
})

test.each(['pretty', 'json'] as const)('the %s log of a server has no control characters', (format) => {
  let line = ''
  const logger = createLogger({ level: 'info', format, colors: false, write: (given) => void (line = given) })
  logger.warn({ [hostile]: hostile, word: '\u001b[2J', nested: { hostile } }, hostile)
  expect(line.replaceAll('\n    ', '')).toMatch(/^[ -~]+\n$/)
  if (format === 'json') expect(JSON.parse(line).msg).toBe(hostile)
})

test.each([
  ['closed', 'systemWriteError'],
  ['closed', 'systemWarn'],
  ['never read', 'systemWriteError'],
])('a standard error that is %s neither ends nor stalls a process that calls %s', async (state, name) => {
  const script = `
    const { ${name}: write } = await import('${new URL('../../base/system.ts', import.meta.url).href}')
    await new Promise((resolve) => process.stdin.once('data', resolve))
    for (let at = 0; at < 100; at++) await new Promise((resolve) => setImmediate(resolve, write('x'.repeat(100_000))))
    process.stdout.write(String(process.stderr.writableLength < 5e6), () => process.exit())`
  const loader = new URL('../support/loader.js', import.meta.url).href
  const child = spawn(process.execPath, ['--import', loader, '--input-type=module', '-e', script])
  if (state === 'closed') await once(child.stderr.destroy(), 'close')
  child.stdin.end('go')
  expect(await text(child.stdout)).toBe('true')
  child.stderr.destroy()
})
