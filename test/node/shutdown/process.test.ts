/** `handleShutdown` in a real process. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import * as http from 'node:http'
import * as http2 from 'node:http2'
import * as https from 'node:https'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { root } from '../../sources.ts'

function start(...args) {
  const child = spawn(process.execPath, ['--import', 'tsx', ...args], { cwd: root })
  onTestFinished(() => void child.kill('SIGKILL'))
  const [exited, errors] = [once(child, 'exit'), text(child.stderr)]
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  return { child, exited, errors, nextLine: async () => (await lines.next()).value ?? (await errors) }
}

test('at SIGTERM a replica with a node in a thread answers its request, runs beforeClose and exits with 0', async () => {
  const { child, exited, errors, nextLine } = start('test/node/shutdown/replica.ts')

  const answer = fetch(`http://127.0.0.1:${await nextLine()}`)
  expect(await nextLine()).toBe('request')
  child.kill('SIGTERM')

  const response = await answer
  expect([await response.text(), response.headers.get('connection')]).toEqual(['1', 'close'])
  expect(await nextLine()).toBe('value')
  expect([await exited, await errors]).toEqual([[0, null], ''])
}, 60_000)

test.each(['early', 'late'])(
  'a call that comes %s finds the servers of HTTP, HTTPS and HTTP/2, and leaves the port of the node open',
  async (when) => {
    const { child, exited, errors, nextLine } = start('test/node/shutdown/servers.ts', when)
    const [host, [plain, secure, second]] = ['127.0.0.1', (await nextLine()).split(',')]
    const pskCallback = () => ({ psk: Buffer.alloc(32, 1), identity: 'test' })
    const tls = { pskCallback, ciphers: 'PSK+HIGH', checkServerIdentity: () => undefined }
    const answers = [http.get({ host, port: plain }), https.get({ host, port: secure, ...tls })].map(async (request) =>
      text((await once(request, 'response'))[0]),
    )
    const session = http2.connect(`http://${host}:${second}`).on('error', () => {})
    onTestFinished(() => session.destroy())
    await text(session.request({ ':path': '/first' }))
    expect([await nextLine(), await nextLine()]).toEqual(['request', 'request'])
    if (when === 'late') {
      child.stdin.write('call\n')
      expect(await nextLine()).toBe('called')
    }
    answers.push(text(session.request()))
    expect(await nextLine()).toBe('request')

    child.kill('SIGTERM')

    await once(session, 'goaway')
    expect(await Promise.all(answers)).toEqual(['value', 'value', 'value'])
    expect([await exited, await errors]).toEqual([[0, null], ''])
  },
  60_000,
)
