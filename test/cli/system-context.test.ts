import { Writable } from 'node:stream'
import { expect, test } from 'vitest'
import { output } from '../../src/cli/system-context.ts'

test.each([
  ['has taken it', undefined],
  ['has gone', new Error('EPIPE')],
])('a write to a full stream waits until its reader %s', async (_name, error) => {
  const waiting: ((error?: Error) => void)[] = []
  const stream = new Writable({ highWaterMark: 1, write: (_chunk, _encoding, done) => void waiting.push(done) })
  stream.on('error', () => undefined)
  const steps: string[] = []
  const written = output(stream as NodeJS.WriteStream)
    .write('a line')
    .then(() => steps.push('written'))
  await new Promise(setImmediate)
  steps.push('read')
  waiting[0]?.(error)
  await written
  expect(steps).toEqual(['read', 'written'])
})
