/**
 * A minimal HTTP load generator for the gateway benchmark. Each caller sends the same request as `curl --json` over a
 * keep-alive connection.
 */
import { connect } from 'node:net'
import { systemClock } from '../../base/index.ts'

const name = 'abcdefghij'.repeat(10)
const [input, output] = [JSON.stringify({ name }), JSON.stringify({ message: name })]

/** Resolves with the number of calls. Rejects if one fails. */
export async function load(port: number, callers: number, ms: number): Promise<number> {
  const head = [`POST /greeter/hello HTTP/1.1`, `Host: 127.0.0.1:${port}`, 'User-Agent: curl/8.14.1']
  head.push('Content-Type: application/json', 'Accept: application/json', `Content-Length: ${input.length}`)
  const request = Buffer.from(`${head.join('\r\n')}\r\n\r\n${input}`)
  const endMs = systemClock.monotonicMs() + ms
  let calls = 0
  const caller = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const socket = connect({ host: '127.0.0.1', port, noDelay: true }, () => socket.write(request))
      let answer = ''
      socket.setEncoding('latin1').on('error', reject)
      socket.on('close', () => reject(new Error(`a call ended with: ${answer}`)))
      socket.on('data', (text: string) => {
        answer += text
        if (!answer.startsWith('HTTP/1.1 200 ')) return void socket.destroy()
        if (!answer.endsWith(output)) return
        answer = ''
        calls++
        if (systemClock.monotonicMs() < endMs) return void socket.write(request)
        resolve()
        socket.destroy()
      })
    })
  await Promise.all(Array.from({ length: callers }, caller))
  return calls
}
