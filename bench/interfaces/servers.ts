/** Times the interfaces of three servers: the client, etcd's API and the command line beside etcd, and BullMQ beside Redis. */
import { mkdtemp } from 'node:fs/promises'
import { join } from 'node:path'
import { createRedisBackend } from 'bullmq'
import { Etcd3 } from 'etcd3'
import { bullmqBackend } from '../../src/bullmq/index.ts'
import type * as Engine from '../../src/client/index.ts'
import { importFrom } from '../budgets/release.ts'
import { startEtcd } from '../cluster/etcd.ts'
import type { EtcdTarget } from '../cluster/etcd.ts'
import { openClients, startNitrostate } from '../cluster/nitrostate.ts'
import { BullmqLoads } from '../redis/bullmq-loads.ts'
import { withRedis } from '../redis/server.ts'
import { bullmqCalls } from './bullmq.ts'
import { commandKeys, etcdKeys, keyCalls, singleKeyCalls, storeKeys } from './keys.ts'
import type { CommandLine, Keys } from './keys.ts'
import { columnOf, printTable } from './table.ts'

export interface Build {
  readonly title: string
  /** The folder of a built package. */
  readonly root: string
}

export type ServerPart = keyof typeof tables

type Subjects = Readonly<Record<ServerPart, Keys>>

const tables = {
  client: { title: 'A client', calls: keyCalls },
  etcd: { title: "etcd's API", calls: keyCalls },
  commands: { title: 'The command line', calls: singleKeyCalls },
}

const mainOf = ({ root }: Build): string => join(root, 'dist/src/cli/main.js')

/** Each build is driven by its own client and command line. */
export async function timeServers(
  part: ServerPart,
  builds: readonly Build[],
  directory: string,
  rounds: number,
): Promise<void> {
  await using open = new AsyncDisposableStack()
  const { title, calls } = tables[part]
  const columns = []
  for (const build of builds) columns.push(columnOf(build.title, calls, (await openOurs(build, directory, open))[part]))
  columns.push(columnOf('etcd', calls, (await openEtcd(directory, open))[part]))
  await printTable(title, calls, columns, rounds)
}

export async function timeBullmq(build: Build, directory: string, rounds: number): Promise<void> {
  await using open = new AsyncDisposableStack()
  const { addresses } = await startServers(build, directory, open)
  const [client] = await openClients(addresses, 1)
  if (client === undefined) throw new Error('no client has connected')
  open.defer(() => client.close())
  await withRedis(directory, 'always', (port) => {
    const connection = { host: '127.0.0.1', port }
    const ours = columnOf(build.title, bullmqCalls, new BullmqLoads(bullmqBackend(client), connection))
    const theirs = columnOf('Redis', bullmqCalls, new BullmqLoads(createRedisBackend, connection))
    return printTable('BullMQ', bullmqCalls, [ours, theirs], rounds)
  })
}

async function startServers(build: Build, directory: string, open: AsyncDisposableStack): Promise<EtcdTarget> {
  const own = await mkdtemp(join(directory, 'servers-'))
  return open.adopt(await startNitrostate({ directory: own, mainPath: mainOf(build) }), (target) => target.stop())
}

async function openOurs(build: Build, directory: string, open: AsyncDisposableStack): Promise<Subjects> {
  const target = await startServers(build, directory, open)
  const { connect, put } = await importFrom<typeof Engine>(build.root, 'nitrostate/client')
  const { store } = open.adopt(await connect({ endpoints: target.addresses }), (client) => client.close())
  const command: CommandLine = { program: [process.execPath, mainOf(build)], range: 'range -o jsonl' }
  return { ...(await openLeader(target, command, open)), client: storeKeys(store, put) }
}

async function openEtcd(directory: string, open: AsyncDisposableStack): Promise<Subjects> {
  const target = open.adopt(await startEtcd(await mkdtemp(join(directory, 'etcd-')), ''), (one) => one.stop())
  const subjects = await openLeader(target, { program: ['etcdctl'], range: 'get' }, open)
  return { ...subjects, client: subjects.etcd }
}

async function openLeader(
  { addresses, members, leader }: EtcdTarget,
  command: CommandLine,
  open: AsyncDisposableStack,
): Promise<Omit<Subjects, 'client'>> {
  const name = await leader()
  const address = addresses[members.findIndex((member) => member.name === name)] as string
  const etcd = etcdKeys(open.adopt(new Etcd3({ hosts: `http://${address}` }), (client) => client.close()))
  return { etcd, commands: commandKeys(command, address, etcd) }
}
