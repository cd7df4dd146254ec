/** `handleShutdown` in a real process. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { root } from '../../sources.ts'

test('at SIGTERM a replica with a node in a thread answers its request, runs beforeClose and exits with 0', async () => {
  const child = spawn(process.execPath, ['--import', 'tsx', 'test/node/shutdown/replica.ts'], { cwd: root })
  onTestFinished(() => void child.kill('SIGKILL'))
  const [exited, errors] = [once(child, 'exit'), text(child.stderr)]
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const nextLine = async () => (await lines.next()).value ?? (await errors)

  const answer = fetch(`http://127.0.0.1:${await nextLine()}`)
  expect(await nextLine()).toBe('request')
  child.kill('SIGTERM')

  const response = await answer
  expect([await response.text(), response.headers.get('connection')]).toEqual(['1', 'close'])
  expect(await nextLine()).toBe('value')
  expect([await exited, await errors]).toEqual([[0, null], ''])
}, 60_000)
