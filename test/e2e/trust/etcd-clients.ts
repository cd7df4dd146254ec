/**
 * Tests unmodified etcd clients over TLS, with the certificate files from `login --etcd` and without a client
 * certificate.
 */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { Etcd3 } from 'etcd3'
import { messageOf } from '../../../base/index.ts'
import { expect, until } from '../harness/index.ts'
import type { CliRun, Report } from '../harness/index.ts'
import { hasPackages } from '../etcd/packages.ts'
import { EtcdFiles } from './etcd-files.ts'
import { GrpcClient, field } from './grpc-client.ts'
import type { SharedSetup } from './lines.ts'

const emptyName = 'user name is empty'
const program = fileURLToPath(new URL('python_tls.py', import.meta.url))

export async function etcdClients(report: Report, { laptop }: SharedSetup): Promise<void> {
  report.section('clients of etcd over TLS')
  const files = await EtcdFiles.write(laptop)
  const [address = ''] = files.endpoints

  await report.check('etcdctl puts, gets and watches', async () => {
    const watch = files.start(['watch', 'app/ctl'])
    try {
      // `etcdctl watch` prints nothing when it opens, so write until it sees an event.
      await until('the watch sees a write', async () => {
        await files.ok('put', 'app/ctl', 'x')
        return watch.out().startsWith('PUT\napp/ctl\nx\n')
      })
      expect((await files.ok('get', 'app/ctl', '--print-value-only')) === 'x', 'get')
    } finally {
      watch.kill()
    }
  })
  await report.check(`without a certificate it gets "${emptyName}"`, async () => {
    const { code, err } = await files.nobody.ctl(['get', 'app/ctl'])
    expect(code !== 0 && err.includes(emptyName), `exit code ${code}: ${err}`)
  })

  if (await hasPackages(report, { 'python3-etcd3': '/usr/lib/python3/dist-packages/etcd3' })) {
    const { authority, certificate, key } = files.paths
    const port = address.split(':')[1] ?? ''
    await report.check('python3-grpcio, through python3-etcd3, puts, gets and watches', async () => {
      const { code, out, err } = await python(port, authority, certificate, key)
      expect(code === 0 && out === '1\n2\n', `exit code ${code}: ${out}${err}`)
    })
    await report.check(`without a certificate it gets "${emptyName}"`, async () => {
      const { code, err } = await python(port, authority)
      expect(code !== 0 && err.includes(emptyName), `exit code ${code}: ${err}`)
    })
  }

  const { authority: rootCertificate, certificate: certChain, key: privateKey } = files.contents
  // grpc-js sends the host as the server name of TLS, where Node refuses an IP address.
  const hosts = files.endpoints.map((one) => `https://${one.replace('127.0.0.1', 'localhost')}`)
  await report.check('npm etcd3 puts, gets and watches', async () => {
    const client = new Etcd3({ hosts, credentials: { rootCertificate, certChain, privateKey } })
    try {
      const watcher = await client.watch().key('app/npm').create()
      const seen = new Promise<string>((resolve) => watcher.on('put', ({ value }) => resolve(value.toString())))
      await client.put('app/npm').value('x')
      expect((await client.get('app/npm').string()) === 'x', 'get')
      expect((await seen) === 'x', 'watch')
      await watcher.cancel()
    } finally {
      client.close()
    }
  })
  await report.check(`without a certificate it gets "${emptyName}"`, async () => {
    const client = new Etcd3({ hosts, credentials: { rootCertificate } })
    try {
      await refusedAsNobody(client.get('app/npm').string())
    } finally {
      client.close()
    }
  })

  await report.check('a client that offers grpc-exp and h2 puts, gets and watches', async () => {
    const client = new GrpcClient(address, files.contents)
    try {
      const watch = client.begin('Watch/Watch', field(1, field(1, 'app/exp')))
      const seen: Buffer[] = []
      watch.on('data', (part: Buffer) => seen.push(part))
      await until('the watch is open', () => seen.length > 0, { everyMs: 20 })
      await client.call('KV/Put', Buffer.concat([field(1, 'app/exp'), field(2, 'seen-by-all')]))
      expect((await client.call('KV/Range', field(1, 'app/exp'))).includes('seen-by-all'), 'get')
      await until('the watch sees the write', () => Buffer.concat(seen).includes('seen-by-all'), { everyMs: 20 })
      expect(client.agreed === 'h2', `the server agreed to ${client.agreed}`)
    } finally {
      client.close()
    }
  })
  await report.check(`without a certificate it gets "${emptyName}"`, async () => {
    const client = new GrpcClient(address, { authority: rootCertificate })
    try {
      await refusedAsNobody(client.call('KV/Range', field(1, 'app/exp')))
    } finally {
      client.close()
    }
  })
}

async function refusedAsNobody(call: Promise<unknown>): Promise<void> {
  const told = await call.then(() => 'it was answered', messageOf)
  expect(told.includes(emptyName), told)
}

function python(...args: readonly string[]): Promise<CliRun> {
  return new Promise((resolve, reject) => {
    const child = spawn('/usr/bin/python3', [program, ...args], { stdio: ['ignore', 'pipe', 'pipe'], timeout: 60_000 })
    let [out, err] = ['', '']
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text))
    child.once('error', reject)
    child.once('close', (code) => resolve({ code, out, err }))
  })
}
