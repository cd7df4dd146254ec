/**
 * Measures what a command, a client and an embedded node take to start, and the size of the package, beside the newest
 * release. Then it measures the time from `npm start` in a built checkout until three nodes answer `/health`, and how much
 * a request body in one-byte chunks delays that endpoint:
 *
 *   npm run bench -- start [--rounds 5]
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { get } from 'node:http'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePortsInRow } from '../test/e2e/harness/ports.ts'
import { slowBody, start } from './budgets/limits.ts'
import { record } from './harness/budget.ts'
import { spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'
import { compareWithRelease } from './start/comparison.ts'

const { values } = scriptArgs('bench/start.ts', { options: { rounds: { type: 'string', default: '5' } } })
const host = '127.0.0.1'
const timeoutMs = 120_000
const bodyBytes = 256 * 1024

await compareWithRelease(Number(values.rounds))

const seconds: number[] = []
const delaysMs: number[] = []
for (let round = 0; round < Number(values.rounds); round++) {
  const ports = await freePortsInRow(3)
  const args = ['--port', String(ports[0]), '--services-port', '0', '--dashboard-port', '0']
  const startMs = performance.now()
  const child = spawn('npm', ['start', '--', ...args], { stdio: ['ignore', 'ignore', 'pipe'] })
  let output = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => (output += text))
  const ended = once(child, 'close')
  const until = async (condition: () => Promise<boolean> | boolean): Promise<void> => {
    while (!(await condition())) {
      if (child.exitCode !== null || performance.now() > startMs + timeoutMs) throw new Error(`no start:\n${output}`)
      await sleep(25)
    }
  }
  try {
    for (const port of ports) await until(() => isHealthy(port))
    seconds.push((performance.now() - startMs) / 1000)
    // Wait for the runner and the gateway, whose startup would otherwise delay the responses.
    await until(() => output.includes('Ctrl-C'))
    delaysMs.push(await longestHealthDelay(ports[0] as number))
  } finally {
    child.kill()
    await ended
  }
}
process.stdout.write(`- ${start.name}: ${spread(seconds)} s; ${record(start, seconds)}\n`)
process.stdout.write(
  `- ${slowBody.name}: ${spread(delaysMs)} ms; ${record(slowBody, delaysMs, 'the longest answer')}\n`,
)

function isHealthy(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const asked = get({ host, port, path: '/health' }, (answer) => resolve(answer.resume().statusCode === 200))
    asked.on('error', () => resolve(false))
  })
}

/** The longest time that `/health` takes while the node reads a put whose every byte is a chunk. */
async function longestHealthDelay(port: number): Promise<number> {
  const body = JSON.stringify({ key: btoa('key'), value: 'A'.repeat(bodyBytes) })
  const head = `POST /v3/kv/put HTTP/1.1\r\nHost: ${host}:${port}\r\nTransfer-Encoding: chunked\r\n\r\n`
  const request = Buffer.from(`${head}${body.replaceAll(/./g, '1\r\n$&\r\n')}0\r\n\r\n`)
  const socket = connect({ host, port }, () => socket.write(request))
  const put: { answer?: string } = {}
  socket.once('data', (bytes) => (put.answer = String(bytes))).on('error', (error) => (put.answer = error.message))
  socket.on('close', () => (put.answer ??= 'nothing'))
  let longestMs = 0
  while (put.answer === undefined) {
    const askedMs = performance.now()
    if (!(await isHealthy(port))) throw new Error('the node is not healthy any more')
    longestMs = Math.max(longestMs, performance.now() - askedMs)
  }
  socket.destroy()
  if (!put.answer.startsWith('HTTP/1.1 200 ')) throw new Error(`the put was answered with ${put.answer}`)
  return longestMs
}
