/** The address that a member listens on after a restart. The node is a fake, so nothing binds the default address. */
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer, type AddressInfo, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { encodeInvite } from '../../src/identity/index.ts'
import { emptyConfiguration } from '../../src/replica/members/configuration.ts'
import { encodeMembership } from '../../src/replica/members/membership-file.ts'
import { runServer, inferOptions } from '../../src/server/daemon.ts'
import { resolveServerOptions } from '../../src/server/index.ts'
import { nodeFiles, writeIdentity } from '../../src/disk/index.ts'
import { smallFilesIn } from '../../src/replica/index.ts'
import { FakeHost, FakeNode, ManualScheduler, settled } from './fixtures.ts'

const usual = '127.0.0.1:7401'

let dataDir: string
/** Holds the address `taken`, as a proxy would. */
let holder: Server
let taken: string
let free: string

async function listening(): Promise<[Server, string]> {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return [server, `127.0.0.1:${(server.address() as AddressInfo).port}`]
}

beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'nitrostate-address-'))
  ;[holder, taken] = await listening()
  const [other, address] = await listening()
  await once(other.close(), 'close')
  free = address
})
afterEach(async () => {
  holder.close()
  await rm(dataDir, { recursive: true })
})

/** Makes the directory that of n1 in a cluster with these addresses, its own first. */
async function memberOf(...addresses: string[]): Promise<void> {
  const incarnationOf = (at: number): Uint8Array => new Uint8Array(16).fill(at + 1)
  const members = addresses.map((address, at) => ({
    id: at + 1,
    name: `n${at + 1}`,
    address,
    incarnation: incarnationOf(at),
    target: 'voter' as const,
  }))
  const configuration = { ...emptyConfiguration(new Uint8Array(32)), members, nextId: members.length + 1 }
  await smallFilesIn(nodeFiles, dataDir).membership.write(encodeMembership({ index: 1, term: 1, configuration }))
  const unset = { clusterId: undefined, raftId: undefined, bootstrap: undefined }
  await writeIdentity(nodeFiles, dataDir, { name: 'n1', incarnation: incarnationOf(0), stage: 'new', ...unset })
}

/** Where the server listens, and its warning. */
async function started(flags: Record<string, string> = {}): Promise<[string, string | undefined]> {
  const options = await inferOptions(resolveServerOptions({ flags: { dataDir, logFormat: 'json', ...flags } }))
  const host = new FakeHost()
  const node = Object.assign(new FakeNode(), { address: options.listen })
  const code = runServer(options, host, { open: () => Promise.resolve(node), scheduler: new ManualScheduler() })
  await settled()
  host.signal('SIGTERM')
  await code
  return [options.listen, host.written.split('\n').find((line) => line.includes('another address'))]
}

const warning = (known: string, own: string): unknown => expect.stringMatching(`--listen ${known} .*--peers n1=${own},`)

test('a member that is told no address listens where its cluster knows it', async () => {
  expect(await started()).toEqual([usual, undefined])
  await memberOf(free, 'b:1')
  expect(await started()).toEqual([free, undefined])
})

test('a lone node, and a member that cannot bind its address, keep the default one and warn', async () => {
  await memberOf(free)
  expect(await started()).toEqual([usual, warning(free, usual)])
  await memberOf(taken, 'b:1')
  expect(await started()).toEqual([usual, warning(taken, usual)])
})

test('an advertised address is not listened on', async () => {
  await memberOf(free, 'b:1')
  expect(await started({ advertise: free })).toEqual([usual, undefined])
  expect(await started({ advertise: 'a:2' })).toEqual([usual, warning(free, 'a:2')])
})

test('an invited member whose advertised address is not its own finds that as at its first start', async () => {
  await memberOf(taken, 'b:1')
  const invite = encodeInvite({ endpoints: [taken], trust: '0'.repeat(32), number: 1, secret: new Uint8Array(16) })
  expect(await started({ invite })).toEqual([taken, undefined])
  expect(await started({ invite, advertise: taken })).toEqual([usual, undefined])
})

test.each([
  ['10.0.0.1:1', { listen: '10.0.0.1:2' }, '10.0.0.1:2'],
  ['10.0.0.1:1', { listen: '10.0.0.2:1' }, '10.0.0.2:1'],
  ['10.0.0.1:1', { listen: '0.0.0.0:2' }, 'HOST:PORT'],
  ['10.0.0.1:1', { peers: 'n1=10.0.0.1:2,n2=b:1' }, undefined],
  ['a.example:1', { listen: '127.0.0.1:1' }, '127.0.0.1:1'],
  ['10.0.0.1:1', { listen: '0.0.0.0:1' }, undefined],
  ['10.0.0.1:1', { listen: '127.0.0.1:2', peers: 'n1=10.0.0.1:1,n2=b:1' }, undefined],
  ['a.example:1', { listen: '10.0.0.1:1' }, undefined],
  ['127.0.0.1:1', { listen: 'localhost:1' }, undefined],
  ['local:0', { listen: '127.0.0.1:1' }, undefined],
])('known as %s and started with %o, the address to move it to is %s', async (known, flags, own) => {
  await memberOf(known, 'b:1')
  expect((await started(flags))[1]).toEqual(own === undefined ? undefined : warning(known, own))
})
