/** `nitrostate dev` with real processes. The commands that it prints are run in another shell, as a user would. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { TestAuthority, pkcs8 } from '../identity/test-authority.ts'
import { root } from '../sources.ts'

const directory = join(root, 'tmp/dev-test')
const main = join(directory, 'main.js')

beforeAll(() =>
  build({
    entryPoints: [join(root, 'src/cli/main.ts')],
    outfile: main,
    bundle: true,
    logLevel: 'warning',
    platform: 'node',
    format: 'esm',
    packages: 'external',
    target: 'node26',
  }),
)

afterAll(() => rmSync(directory, { recursive: true }))

/** Finds two consecutive free ports and returns the first. */
async function freePorts(): Promise<number> {
  const listen = async (port: number): Promise<number> => {
    const server = createServer().listen(port, '127.0.0.1')
    await once(server, 'listening')
    const { port: got } = server.address() as AddressInfo
    server.close()
    await once(server, 'close')
    return got
  }
  const port = await listen(0)
  return listen(port + 1).then(
    () => port,
    () => freePorts(),
  )
}

/** Resolves with the match as soon as the process has printed it. */
function printed(child: ChildProcess, pattern: RegExp): Promise<RegExpExecArray> {
  let text = ''
  return new Promise((resolve, reject) => {
    const look = (chunk: Uint8Array): void => {
      text += String(chunk)
      const match = pattern.exec(text)
      if (match !== null) resolve(match)
    }
    child.stdout?.on('data', look)
    child.stderr?.on('data', look)
    child.once('close', () => reject(new Error(`ended before it printed ${pattern}: ${text}`)))
  })
}

test('a server that was started again by its printed line ends with the cluster, and nothing is left', async () => {
  const port = await freePorts()
  const origin = 'http://localhost:5173'
  const dev = spawn(process.execPath, [
    main,
    'dev',
    '--nodes',
    '2',
    '--port',
    String(port),
    '--allow-origin',
    origin,
    ...['--services-port', '0', '--dashboard-port', '0'],
  ])
  const ended = once(dev, 'close')
  const [started, pid, again] = [
    printed(dev, /Starting 2 nodes in (\S+) /),
    printed(dev, /n2 .* (\d+)\n[^]*readyz/),
    printed(dev, /To start it again.*\n\n {2}(.*)\n/),
  ]
  const [, data = ''] = await started
  process.kill(Number((await pid)[1]), 'SIGKILL')
  const [, line = ''] = await again
  const server = spawn('bash', ['-c', line], { cwd: '/' })
  const serverEnded = once(server, 'close')
  await printed(server, /"msg":"ready"/)
  const statusFor = async (page: string, to: number): Promise<number> => {
    const request = { method: 'POST', headers: { origin: page }, body: '{"key":"YQ=="}' }
    return (await fetch(`http://127.0.0.1:${to}/v3/kv/range`, request)).status
  }
  expect([await statusFor(origin, port), await statusFor(origin, port + 1)]).toEqual([200, 200])
  expect(await statusFor('http://localhost:5174', port)).toBe(403)
  dev.kill('SIGINT')
  expect(await ended).toEqual([0, null])
  expect(await serverEnded).toEqual([0, null])
  expect(existsSync(data)).toBe(false)
}, 100_000)

test('an encrypted cluster with listed pages warns, unless it has a certificate to show them', async () => {
  const { certificate, key } = await (await TestAuthority.found()).issue({ hosts: ['localhost'] })
  writeFileSync(join(directory, 'tls.pem'), certificate + pkcs8(key))
  const tried = async (...flags: string[]): Promise<readonly boolean[]> => {
    const port = await freePorts()
    const common = `dev --nodes 1 --no-services --port ${port} --allow-origin http://localhost:5173`.split(' ')
    const dev = spawn(process.execPath, [main, ...common, ...flags], { cwd: directory })
    const ended = once(dev, 'close')
    try {
      const [log] = await printed(dev, /[^]*export NITROSTATE_IDENTITY/)
      const socket = connect({ host: '127.0.0.1', port, servername: 'localhost', rejectUnauthorized: false })
      await once(socket, 'secureConnect')
      const shown = socket.getPeerX509Certificate()?.toString().trim()
      socket.destroy()
      return [log.includes('Give --cert-file'), shown === certificate.trim()]
    } finally {
      dev.kill('SIGINT')
      await ended
    }
  }
  expect(await tried('--tls')).toEqual([true, false])
  expect(await tried('--cert-file', 'tls.pem')).toEqual([false, true])
}, 100_000)
