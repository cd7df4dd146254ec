/**
 * The simulator's document workload. Some devices and one client without storage edit the same documents while nodes
 * fail. Devices go offline, restart from their disks, and lose their disks. After the faults all of them open all
 * documents, which must equal those in the log.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { LiveDocument } from '../../../../src/api/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import type { ClientProcess } from '../../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { DeviceDisk } from '../../../../src/testing/disk/device-disk.ts'
import type { Knobs } from '../../knobs.ts'
import { itemAt } from '../../weights.ts'
import { documentOperations } from './operations.ts'
import type { DocumentOperation } from './operations.ts'
import { paste } from './paste.ts'
import { DocumentWriter, documentNames } from './writer.ts'
import type { DocumentWorld } from './writer.ts'

const workers = 2
/** How much rarer pastes are than the other operations of a worker. */
const pasteRarity = 5
/** The longest time that healed devices may take to converge with the log. */
const settleMs = 30_000
const retryMs = 100
const weightSum = documentOperations.reduce((sum, { weight }) => sum + weight, 0)

interface ClientState {
  readonly client: ClientProcess
  readonly disk: DeviceDisk | undefined
  /** The number of the device's disk at its last start. A wipe increments it. */
  diskNumber: number
  writer: DocumentWriter | undefined
}

export class DocumentWorkload {
  private readonly clients: ClientState[] = []
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private readonly world: DocumentWorld
  private isOver = false
  private freshNumber = 0

  constructor(cluster: Cluster, knobs: Knobs) {
    this.cluster = cluster
    this.knobs = knobs
    this.world = {
      random: cluster.random.split('document work'),
      coverage: cluster.coverage,
      checkers: cluster.watched.documents,
      tell(fact) {
        const { checkers, trace, time } = cluster
        trace.add(time.nowMs, 'documents', fact.kind, undefined, JSON.stringify(fact))
        checkers.told(fact)
      },
      fresh: () => ++this.freshNumber,
    }
  }

  /**
   * Makes the processes, which work for the last part of the fault phase. They also know nodes that may be added later.
   */
  start(laterNames: readonly string[]): void {
    const { cluster, knobs } = this
    if (knobs.devices === 0) return
    const random = cluster.random.split('devices')
    for (let i = 0; i <= knobs.devices; i++) {
      const name = i === 0 ? 'editor' : `device${i}`
      const disk = i === 0 ? undefined : new DeviceDisk(random.split(name))
      const rate = 1 + knobs.skew * random.between(-1, 1)
      const client = cluster.guests.device(name, {
        extra: laterNames,
        followLeader: random.chance(0.7),
        skew: { rate, wallOffsetMs: random.between(-5_000, 5_000) },
        disk,
      })
      const state: ClientState = { client, disk, diskNumber: 1, writer: undefined }
      this.clients.push(state)
      client.onStart = () => {
        const isLost = disk === undefined || disk.number !== state.diskNumber
        state.diskNumber = disk?.number ?? 1
        this.world.tell({ kind: 'writer over', by: name, isLost })
        void this.live(state)
      }
      client.life.scheduler.after(rate * Math.max(0, knobs.faultsMs - knobs.documentMs), () => void this.live(state))
    }
  }

  /** One life of a process. */
  private async live(state: ClientState): Promise<void> {
    state.writer = undefined
    const writer = new DocumentWriter(state.client, await this.connected(state.client), this.world)
    state.writer = writer
    for (let i = 0; i < workers; i++) void this.work(state, writer)
    if (this.knobs.partBytes > 0) void this.keepPasting(writer)
  }

  private async keepPasting(writer: DocumentWriter): Promise<void> {
    const { documentEveryMs, partBytes } = this.knobs
    while (!this.isOver) {
      await paste(writer, partBytes)
      await writer.sleep(this.world.random.between(0, 2 * pasteRarity * documentEveryMs))
    }
  }

  private async connected(client: ClientProcess): Promise<Client> {
    const { scheduler } = client.life
    for (;;) {
      try {
        return await client.connect()
      } catch (error) {
        if (!isNitroError(error)) throw error
        await new Promise<void>((resolve) => void scheduler.after(retryMs, resolve))
      }
    }
  }

  private async work({ disk }: ClientState, writer: DocumentWriter): Promise<void> {
    while (!this.isOver) {
      await this.pickOperation().run(writer)
      await writer.sleep(this.world.random.between(0, 2 * this.knobs.documentEveryMs))
      if (disk?.isIdle === true) this.world.tell({ kind: 'device wrote', by: writer.name })
    }
  }

  private pickOperation(): DocumentOperation {
    const at = this.world.random.between(0, weightSum)
    return itemAt(documentOperations, at, ({ weight }) => weight) ?? (documentOperations[0] as DocumentOperation)
  }

  /**
   * After the faults, has every writer open all documents and waits until they equal those in the log. Then closes the
   * clients.
   */
  async settle(): Promise<void> {
    const { cluster, clients } = this
    if (clients.length === 0) return
    this.isOver = true
    const { log, converge, refused } = cluster.watched.documents
    const handles = new Map<string, LiveDocument>()
    let differences: string[] = []
    const look = async (): Promise<void> => {
      differences = []
      for (const { client, writer } of clients) {
        await writer?.closed()
        for (const name of documentNames) {
          const handle = await writer?.open(name)
          const difference = handle === undefined ? `${name} can't be opened` : converge.difference(handle)
          if (difference !== undefined) differences.push(`on ${client.name} ${difference}`)
          if (handle !== undefined) handles.set(`${name} of ${client.name}`, handle)
        }
      }
    }
    const endMs = cluster.time.nowMs + settleMs
    do {
      let isDone = false
      void look().then(() => (isDone = true))
      await cluster.until(() => isDone, endMs - cluster.time.nowMs)
      if (!isDone) differences.push('a document is not opened')
      if (differences.length > 0) await cluster.run(retryMs)
    } while (differences.length > 0 && cluster.time.nowMs < endMs && log.whole)
    if (log.whole) for (const what of differences) cluster.violations.add('documents converge', `in the end ${what}`)
    if (differences.length === 0) refused.settled()
    // Otherwise a last paste could be anchored while the answer of the final read is under way.
    for (const { writer } of clients) if (writer !== undefined) await cluster.answer(writer.connection.close())
    await this.readAll()
  }

  /** Reads all documents with a new client, and compares them with the log. */
  private async readAll(): Promise<void> {
    const { cluster } = this
    const { log, anchored, once } = cluster.watched.documents
    const { store } = await cluster.answer(this.connected(cluster.guests.client('reader', {})))
    for (const { name, created } of log.live.values()) {
      const handle = await cluster.answer(store.doc(name))
      const reading = await cluster.answer(handle.read())
      once.check(`${name} in the end`, reading)
      anchored.check(name, created, reading)
    }
  }
}
