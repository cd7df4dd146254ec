/** The episode in which copies of the disks run as a second environment on the same network, while originals come and go. */
import { hex, messageOf } from '../../../base/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import { MemoryKvFactory } from '../../../src/disk/index.ts'
import type { MemoryFiles } from '../../../src/disk/index.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import { copyDisk } from '../../support/copy-disk.ts'
import { settleMs } from './orchestrator.ts'
import type { Orchestrator } from './orchestrator.ts'
import { processPorts } from './pod.ts'
import { port } from './settings.ts'
import { dataDir } from './volume.ts'
import type { World } from './world.ts'

/** Only copies write this key. */
const trialKey = 'trial'

class Copy {
  readonly host: string
  node: Node | undefined
  private readonly world: World
  private readonly files: MemoryFiles
  private readonly process: VirtualProcess

  constructor(world: World, host: string, files: MemoryFiles) {
    this.world = world
    this.host = host
    this.files = files
    this.process = new VirtualProcess(`copy at ${host}`, world.time)
  }

  start(options: NodeOptions, resolve: () => readonly string[]): void {
    const { files, host, world } = this
    const name = `copy-${host}`
    const random = world.random.split(`${name} ${world.time.nowMs}`)
    const ports = {
      ...processPorts(world, name, host, this.process.begin(), random),
      files,
      kv: new MemoryKvFactory(files),
      resolve: () => Promise.resolve(resolve()),
    }
    const listen = `${world.settings.listensOnAll ? '0.0.0.0' : host}:${port}`
    world.note(`${name} starts`)
    openNode({ ...options, name: 'copy', dataDir, listen, ports }).then(
      (node) => (this.node = node),
      (error: unknown) => world.reportOf('run')(`${name} does not open: ${messageOf(error)}`),
    )
  }

  write(): void {
    this.node?.store.put(trialKey, '').then(
      () => this.world.reached('clones: the copies take writes'),
      () => undefined,
    )
  }

  kill(): void {
    this.process.end()
    this.world.network.killHost(this.host)
  }
}

export async function clonedEnvironment(platform: Orchestrator): Promise<void> {
  const { world, workload } = platform
  const { random } = world
  const hosts = platform.pods.map((_, at) => `10.9.0.${at + 1}`)
  const copied = platform.shuffled().slice(0, random.pick([1, 2, hosts.length, hosts.length]))
  const disks = await Promise.all(copied.map(({ volume }) => copyDisk(volume.disk.space as MemoryFiles)))
  const copies = disks.map((files, at) => new Copy(world, hosts[at], files))
  const options = optionsOfCopies(world, hosts)
  // One outdated record may lead to an original.
  const records = random.chance(0.5) ? hosts : [...hosts, random.pick(platform.pods).host]
  const disturbances = [
    () => random.pick(platform.pods).crash(),
    () => platform.reschedule(platform.pods),
    () => (world.dns.isDown = !world.dns.isDown),
    () => undefined,
  ]
  for (let step = 0; step < copies.length + 4; step++) {
    random.pick(disturbances)()
    copies[step]?.start(options, () => (world.dns.isDown ? [] : records))
    for (let look = 0; look < 10; look++) {
      await world.pass(0, 500)
      checkApart(world, copies)
    }
    random.pick(copies).write()
  }
  platform.heal()
  await platform.settle()
  checkApart(world, copies)
  const readTrial = async ({ store }: Node): Promise<void> => {
    if ((await store.get(trialKey)) !== undefined) world.reportOf('copies stay apart')('a write of a copy was taken')
  }
  await world.expect(settleMs, () => workload.ask(random.pick(platform.pods), readTrial))
  for (const copy of copies) copy.kill()
}

function optionsOfCopies(world: World, hosts: readonly string[]): NodeOptions {
  const differences = {
    list: { discover: hosts.map((host) => `${host}:${port}`), bootstrapExpect: undefined },
    name: { discover: `dns:trial-peers:${port}`, bootstrapExpect: world.settings.voters },
    secret: { joinSecret: 'what only the replicas of the second environment share' },
  }
  const kind = world.random.pick(['list', 'name', 'secret'] as const)
  world.reached(`clones: another ${kind}`)
  return { ...world.nodeOptions(), ...differences[kind] }
}

/** No original is linked with a copy, or would dial one. */
function checkApart(world: World, copies: readonly Copy[]): void {
  const report = world.reportOf('copies stay apart')
  const startIds = new Set(copies.flatMap(({ node }) => (node === undefined ? [] : hex(node.replica.startId))))
  for (const { name, node } of world.pods) {
    const group = node?.replica.group
    if (group === undefined) continue
    for (const { id } of group.configuration.members) {
      const hello = group.peers.helloOf(id)
      const address = group.peers.addressOf(id)
      if (hello !== undefined && startIds.has(hex(hello.startId)))
        report(`${name} is linked with a copy of ${hello.name}`)
      if (copies.some(({ host }) => address === `${host}:${port}`)) report(`${name} dials the copy at ${address}`)
    }
  }
}
