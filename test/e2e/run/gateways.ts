/** Starts HTTP gateways and sends requests to them, for the `run` scenario. */
import { Agent, request } from 'node:http'
import { expect, sleep } from '../harness/index.ts'
import { curl } from '../service/curl.ts'
import type { Daemon } from './daemon.ts'
import type { RunnerFixture } from './fixture.ts'

export interface RunningGateway {
  readonly daemon: Daemon
  readonly address: string
  /** Empty without `--metrics-listen`. */
  readonly metrics: string
}

/** Starts a gateway on a free port, and waits until it listens. */
export async function gatewayOn(fixture: RunnerFixture, args: readonly string[] = []): Promise<RunningGateway> {
  const daemon = fixture.start('gateway', [
    'gateway',
    'http',
    '--listen',
    '127.0.0.1:0',
    '--dashboard-listen',
    '127.0.0.1:0',
    '--exit-with-parent',
    ...args,
  ])
  const line = await daemon.wrote(/^.*"msg":"listening".*$/m)
  const { address, metrics = '' } = JSON.parse(line)
  return { daemon, address, metrics }
}

/** Runs `curl`, and returns the response as `STATUS BODY`. */
export async function responseOf(line: string): Promise<string> {
  const { out } = await curl(`-w '%{http_code}' ${line}`)
  return `${out.slice(-3)} ${out.slice(0, -3).trim()}`
}

/** Fails unless the response to `curl` matches. */
export async function expectResponse(line: string, wanted: string | RegExp): Promise<string> {
  const got = await responseOf(line)
  expect(typeof wanted === 'string' ? got === wanted : wanted.test(got), `curl ${line}: ${got}`)
  return got
}

/**
 * Calls at a steady rate. The returned function stops, and resolves with the number of calls. It rejects if any call
 * failed.
 */
export function keepCalling(url: string, method: 'GET' | 'POST', perSecond: number): () => Promise<number> {
  const agent = new Agent({ keepAlive: true, maxSockets: 100 })
  const failures: string[] = []
  const calls: Promise<void>[] = []
  const call = (): Promise<void> =>
    new Promise<void>((resolve, reject) => {
      const sent = request(url, { method, agent }, (response) => {
        const isWell = response.statusCode === 200
        response.toArray().then((body) => (isWell ? resolve() : reject(new Error(body.join('')))), reject)
      })
      sent.on('error', reject).end(method === 'POST' ? '{"name":"Jane"}' : undefined)
    }).catch((error: unknown) => void failures.push(String(error)))
  const startMs = performance.now()
  let isOver = false
  const calling = (async (): Promise<void> => {
    while (!isOver) {
      await sleep(10)
      while (calls.length < ((performance.now() - startMs) * perSecond) / 1000) calls.push(call())
    }
  })()
  return async () => {
    isOver = true
    await calling
    await Promise.all(calls)
    agent.destroy()
    expect(failures.length === 0, `${failures.length} of ${calls.length} calls have failed; the first: ${failures[0]}`)
    return calls.length
  }
}
