/** Runs the HTTP/2 conformance suite h2spec, if it is on `PATH`. */
import { execFile, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { systemClock, systemScheduler } from '../../../base/index.ts'
import { Http2Server, headerBlock } from '../../../net/http2/index.ts'
import type { Http2Stream, StreamListener } from '../../../net/http2/index.ts'

const isPresent = spawnSync('h2spec', ['--version']).error === undefined
const ok = headerBlock([[':status', '200']])
const body = Buffer.from('hello')

function hello(stream: Http2Stream): StreamListener {
  const answer = (): void => {
    stream.respond(ok)
    stream.send(body)
    stream.finish()
  }
  // Not at once, so that there are several streams at a time.
  const end = (): void => systemScheduler.endOfTurn(answer)
  return { data: () => {}, end, gone: () => {}, room: () => {} }
}

test.skipIf(!isPresent)('h2spec passes', async () => {
  const server = new Http2Server({
    clock: systemClock,
    scheduler: systemScheduler,
    limits: { streams: 100 },
    request: hello,
  })
  const port = createServer((socket) => server.connection(socket)).listen(0, '127.0.0.1')
  await once(port, 'listening')
  const number = String((port.address() as AddressInfo).port)
  const report = await new Promise<string>((resolve) => {
    // It ends with an error when a test fails.
    execFile('h2spec', ['-h', '127.0.0.1', '-p', number, '-o', '1'], (_error, out) => resolve(out))
  })
  server.close()
  port.close()
  const failures = report.slice(report.indexOf('Failures:')).matchAll(/× \d+: (.*)/g)
  expect(Array.from(failures, ([, what]) => what)).toEqual([])
  expect(report).toContain('146 tests, 146 passed')
})
