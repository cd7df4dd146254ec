/**
 * Keeps more than keys in use during a rolling upgrade: a device's document, a stream, draws and a deployed
 * program.
 */
import type { LiveDocument } from '../../../src/api/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { verifyDraw } from '../../../src/draws/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { counterModule } from '../../support/wasm.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster } from '../harness/index.ts'

const patient = { timeoutMs: 60_000 }
const documentKey = 'notes/features'

/** Each use adds one to everything, through one member, and expects all earlier uses to be there. */
export class Features {
  private readonly cluster: Cluster
  private readonly storage: string
  /** A device that keeps the document open through all replacements. */
  private device: Client | undefined
  private note: LiveDocument | undefined
  private drawKey = ''
  private uses = 0

  /** `storage` is the folder of the device. */
  constructor(cluster: Cluster, storage: string) {
    this.cluster = cluster
    this.storage = storage
  }

  /** Sets everything up through this member, and uses it for the first time. */
  async begin(name: string): Promise<string> {
    const { admin, draws } = await this.cluster.only(name)
    // The flags (feature gates) are activated shortly after the cluster has formed.
    this.drawKey = await until('there is a key for draws', () => draws.key(patient), patient)
    await admin.deployProgram('counter', counterModule(), patient)
    this.device = await connect({ endpoints: this.cluster.endpoints(this.cluster.running), storage: this.storage })
    this.note = await this.device.store.doc(documentKey)
    return this.use(name)
  }

  async use(name: string): Promise<string> {
    // A client from before the replacement could still be waiting to connect again.
    const client = await connect({ endpoints: this.cluster.endpoints([name]), followLeader: false, ...patient })
    try {
      return await this.useThrough(client)
    } finally {
      await client.close()
    }
  }

  private async useThrough(client: Client): Promise<string> {
    const uses = ++this.uses
    await this.note?.change((doc) => doc.counter('uses').add(1)).anchored()
    const note = await (await client.store.doc(documentKey)).read()
    const counts = {
      document: Number(note.counter('uses').value),
      module: Number(await client.programs.call('counter', 'add', { key: 'uses', by: 1 }, patient)),
      stream: await this.append(client),
    }
    for (const [what, count] of Object.entries(counts)) {
      expect(count === uses, `the ${what} counts ${count} instead of ${uses}`)
    }
    const drawn = `upgrade/${uses}`
    expect(
      verifyDraw(this.drawKey, drawn, await client.draws.draw(drawn, patient)),
      'the draw does not fit the first key',
    )
    return `use ${uses}`
  }

  async close(): Promise<void> {
    await this.device?.close()
  }

  /** Appends the number of this use, and reads the stream up to it. Resolves with the number of events, which must be in order. */
  private async append(client: Client): Promise<number> {
    const app = createApp({ cluster: client })
    try {
      const stream = app.stream<number>('uses', { partitions: 1 })
      await stream.append(this.uses, patient)
      let count = 0
      for await (const { value } of stream.read({ from: 'earliest' })) {
        count++
        expect(value === count, `event ${count} of the stream is ${value}`)
        if (value === this.uses) break
      }
      return count
    } finally {
      await app.close()
    }
  }
}
