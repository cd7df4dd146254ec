/** Runs the same clients against an app and against the gateway, and then stops both while their health is watched. */
import { deepStrictEqual } from 'node:assert'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fromJson } from '@bufbuild/protobuf'
import { createClient } from '@connectrpc/connect'
import { createConnectTransport } from '@connectrpc/connect-web'
import { TestAuthority, pkcs8 } from '../../identity/test-authority.ts'
import { all, fullItem, protos, registry } from '../../service/grpc/clients.ts'
import { ServerProcess, freePorts, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { withFixture } from '../service/fixture.ts'
import { checkGrpcurl, hasGrpcurl, watchHealth } from './grpcurl.ts'

export async function clients(report: Report, cluster: Cluster, directory: string): Promise<void> {
  if (!hasGrpcurl)
    report.note('left out: the checks with grpcurl, which is not in PATH; conda-forge and Homebrew have it')
  await withFixture(cluster, directory, 'grpc', async (fixture) => {
    const app = fixture.start('stock', { args: [protos] })
    const [, , appAddress] = (await app.prints(/^listens on \S+$/m)).split(' ')
    const { gateway, address } = await startGateway(cluster, directory)
    const direct = ['-plaintext', '-authority', 'stock:50051', appAddress]
    const forwarded = ['-cacert', join(directory, 'ca.pem'), '-authority', 'localhost', address]
    for (const [title, server] of Object.entries({ 'at the app': direct, 'through the gateway': forwarded })) {
      report.section(title)
      await report.check("Connect's web client gets the same values by JSON as by binary", () =>
        compareFormats(server.at(-1)),
      )
      if (hasGrpcurl) await checkGrpcurl(report, server)
    }
    if (hasGrpcurl) {
      await report.check('watches of the health check tell that the app stops, and then the gateway', async () => {
        const watches = [watchHealth(direct, ''), watchHealth(forwarded, 'shop.v1.Stock'), watchHealth(forwarded, '')]
        const [ofApp, ofService, ofGateway] = watches
        for (const tells of watches) await tells('SERVING')
        await app.stop()
        await ofApp('SERVING', 'NOT_SERVING')
        await ofService('SERVING', 'SERVICE_UNKNOWN')
        await gateway.stop()
        await ofGateway('SERVING', 'NOT_SERVING')
      })
    }
    await gateway.stop()
  })
}

/** On loopback the gateway takes plain text beside TLS. */
async function startGateway(cluster: Cluster, directory: string) {
  const authority = await TestAuthority.found()
  const { certificate, key } = await authority.issue({ name: 'localhost', hosts: ['localhost'] })
  const path = (name) => join(directory, `${name}.pem`)
  for (const [name, text] of Object.entries({ ca: authority.certificate, certificate, key: pkcs8(key) })) {
    writeFileSync(path(name), text, { mode: 0o600 })
  }
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const gateway = new ServerProcess({
    words: ['gateway', 'http'],
    args: [
      '--listen',
      address,
      '--dashboard-listen',
      'off',
      '--cert-file',
      path('certificate'),
      '--key-file',
      path('key'),
    ],
    environment: { HOME: directory, NITROSTATE_ENDPOINTS: cluster.endpoints().join() },
    logPath: join(directory, 'gateway.log'),
  })
  const isReady = async () => (await fetch(`http://${address}/readyz`).catch(() => undefined))?.ok === true
  await until('the gateway is ready', isReady, { timeoutMs: 60_000, why: () => gateway.stderr })
  return { gateway, address }
}

async function compareFormats(address): Promise<void> {
  const answers = async (options) => {
    const client = createClient(
      registry.getService('shop.v1.Stock'),
      createConnectTransport({ baseUrl: `http://${address}`, ...options }),
    )
    const item = fromJson(registry.getMessage('shop.v1.Item'), fullItem, { registry })
    return [await client.echo({}), await client.echo(item), await all(client.repeat(item))]
  }
  const binary = await answers({ useBinaryFormat: true })
  deepStrictEqual(binary[1].unitPrices.box.cents, 9_007_199_254_740_993n)
  const jsonOptions = { registry, ignoreUnknownFields: false }
  deepStrictEqual(await answers({ jsonOptions }), binary)
  deepStrictEqual(await answers({ useHttpGet: true, jsonOptions: { ...jsonOptions, useProtoFieldName: true } }), binary)
}
