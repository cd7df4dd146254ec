/** The operator's certificate and authorities on a node, with real sockets. */
import { connect as connectTls } from 'node:tls'
import type { ConnectionOptions } from 'node:tls'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { replaceFile, silentLogger, utf8 } from '../../../base/index.ts'
import type { Files, LogFields, Logger } from '../../../base/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import { OperatorCertificates } from '../../../src/node/trust/operator-certificates.ts'
import { MemoryFiles } from '../../../src/disk/index.ts'
import { TestAuthority, pkcs8, startMs } from '../../identity/test-authority.ts'
import type { IssueOptions } from '../../identity/test-authority.ts'
import { VirtualTime } from '../../net/schedulers.ts'

let files: Files
let authority: TestAuthority
beforeEach(async () => {
  files = new MemoryFiles()
  await files.makeDirectory('tls')
  authority = await TestAuthority.found()
})

const write = (name: string, text: string): Promise<void> => replaceFile(files, 'tls', name, utf8(text))
const paths = { certFile: 'tls/tls.crt', keyFile: 'tls/tls.key', trustedCaFile: 'tls/ca.crt' }

async function renew(wish: IssueOptions = {}): Promise<string> {
  const { key, certificate } = await authority.issue(wish)
  await write('tls.crt', certificate)
  await write('tls.key', pkcs8(key))
  return certificate
}

describe('the files', () => {
  const time = new VirtualTime()
  let lines: string[]
  const say = ({ reason }: LogFields, message: string): void => void lines.push(`${message}: ${String(reason)}`)
  const logger: Logger = { ...silentLogger, info: say, warn: say }
  let wallMs: number
  let operator: OperatorCertificates
  let end: () => void
  beforeEach(async () => {
    lines = []
    wallMs = startMs
    await write('ca.crt', authority.certificate)
    operator = new OperatorCertificates({ ...paths, files, scheduler: time, logger, wallMs: () => wallMs })
    operator.reloadUntil(new Promise((resolve) => (end = () => resolve(undefined))))
  })
  afterEach(() => end())

  const shown = () => operator.pair?.certificates.trim()

  /** Reading a certificate takes real time, which virtual time has to wait for. */
  async function pass(ms: number): Promise<void> {
    const reads = vi.spyOn(operator, 'read').mock.results
    for (let passed = 0; passed < ms; passed += 1_000) {
      await time.pass(1_000)
      await reads.at(-1)?.value
    }
  }

  test('may be big-endian UTF-16, and one that is not text is named', async () => {
    const { key, certificate } = await authority.issue({})
    await write('tls.crt', certificate)
    await replaceFile(files, 'tls', 'tls.key', Buffer.from(pkcs8(key), 'utf16le'))
    await operator.read()
    expect(() => operator.checkLoaded()).toThrow('tls/tls.key: line 1 is not valid text; save it as UTF-8')
    await replaceFile(files, 'tls', 'tls.key', Buffer.from(`\ufeff${pkcs8(key)}`, 'utf16le').swap16())
    await operator.read()
    expect(shown()).toBe(certificate.trim())
  })

  test('are read again every 10 s', async () => {
    const first = await renew()
    await operator.read()
    expect(shown()).toBe(first.trim())
    const second = await renew()
    await pass(9_000)
    expect(shown()).toBe(first.trim())
    await pass(2_000)
    expect(shown()).toBe(second.trim())
    await renew()
    end()
    await pass(20_000)
    expect(shown()).toBe(second.trim())
  })

  test('leave the old pair in use while the new one is no good, which is said once for each cause', async () => {
    const good = await renew()
    await operator.read()
    lines = []
    await write('tls.key', 'oops')
    await pass(35_000)
    expect(lines).toEqual([expect.stringMatching(/^could not load .* stay in use: there is no private key/)])
    await files.remove('tls/tls.crt')
    await pass(25_000)
    expect(lines.slice(1)).toEqual([expect.stringMatching(/: there is no file tls\/tls.crt$/)])
    await renew({ endMs: startMs - 1_000, startMs: startMs - 2_000 })
    await pass(25_000)
    expect(lines.slice(2)).toEqual([expect.stringMatching(/: the certificate ended at /)])
    expect(shown()).toBe(good.trim())
    const next = await renew()
    await pass(10_000)
    expect(shown()).toBe(next.trim())
  })

  test('are taken as soon as the time of the certificate has come, and one line says when it is over', async () => {
    await renew({ startMs: startMs + 60_000, endMs: startMs + 120_000 })
    await operator.read()
    expect(shown()).toBe(undefined)
    wallMs = startMs + 60_000
    await pass(10_000)
    expect(shown()).toBeDefined()
    lines = []
    wallMs = startMs + 121_000
    await pass(30_000)
    expect(lines).toEqual([expect.stringMatching(/: the certificate ended at /)])
    expect(shown()).toBeDefined()
  })

  test('are refused with a reason also if they are empty from the start', async () => {
    await renew()
    await write('ca.crt', '')
    await operator.read()
    expect(lines).toContainEqual(expect.stringMatching(/^could not load .*: there is no certificate in PEM form/))
  })

  test('may take authorities away', async () => {
    await operator.read()
    expect(operator.authorities).toHaveLength(1)
    await write('ca.crt', authority.certificate + (await TestAuthority.found()).certificate)
    await pass(10_000)
    expect(operator.authorities).toHaveLength(2)
    await write('ca.crt', authority.certificate)
    await pass(10_000)
    expect(operator.authorities).toHaveLength(1)
  })
})

describe('a node', () => {
  const nodes: Node[] = []
  afterEach(async () => {
    for (const node of nodes.splice(0)) await node.close()
  })

  async function start(options: NodeOptions = {}): Promise<Node> {
    const node = await openNode({ listen: '127.0.0.1:0', ...paths, ports: { files }, ...options })
    nodes.push(node)
    await node.ready()
    return node
  }

  /** The certificate that a node shows, PEM. */
  function shownBy({ address }: Node, options: ConnectionOptions = {}): Promise<string> {
    const port = Number(address.split(':')[1])
    return new Promise((resolve, reject) => {
      const socket = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false, ...options }, () => {
        resolve(String(socket.getPeerX509Certificate()))
        socket.destroy()
      })
      socket.on('error', reject)
    })
  }

  test.each([undefined, 'on'] as const)(
    'with tls %s shows it to whoever asks for its host, and to nobody else',
    async (tls) => {
      const certificate = await renew({ hosts: ['nitro.example.com'] })
      const node = await start({ tls })
      expect(await shownBy(node, { servername: 'nitro.example.com' })).toBe(certificate)
      const others = [await shownBy(node), await shownBy(node, { servername: 'other.example.com' })]
      expect(others).not.toContain(certificate)
    },
  )
})
