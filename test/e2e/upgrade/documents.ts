/**
 * Tests documents during an upgrade from a release without them: they are rejected until every member supports them,
 * and work from then on.
 */
import { join } from 'node:path'
import { isNitroError } from '../../../base/index.ts'
import type { LiveDocument } from '../../../src/api/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster } from '../harness/index.ts'

const hangTimeoutMs = 60_000
const key = 'notes/upgrade'

export class Documents {
  private readonly cluster: Cluster
  private readonly names: readonly string[]
  private readonly directory: string
  /** A device that has made changes before the cluster supports documents. */
  private device: Client | undefined
  private note: LiveDocument | undefined
  private changes = 0

  constructor(cluster: Cluster, names: readonly string[], directory: string) {
    this.cluster = cluster
    this.names = names
    this.directory = directory
  }

  /** Checks that opening a document fails with an explanation, and that a device can still edit one locally. */
  async refused(): Promise<string> {
    const client = await this.cluster.client(this.names)
    const error: unknown = await client.store.doc(key).then(
      () => undefined,
      (reason: unknown) => reason,
    )
    expect(isNitroError(error, 'Unavailable') && error.message.includes('flag 4'), () => `it was told ${String(error)}`)
    this.device ??= await connect({
      endpoints: this.cluster.endpoints(this.names),
      storage: join(this.directory, 'device'),
    })
    this.note ??= await this.device.store.doc(key)
    this.change(this.note)
    expect(this.note.open === this.changes, () => `${this.note?.open} changes are open, not ${this.changes}`)
    return error.message
  }

  /** Checks that the cluster now accepts documents, and receives the device's changes. */
  async used(): Promise<string> {
    const client = await this.cluster.client(this.names)
    const note = await until('there is a document', () => client.store.doc(key), { timeoutMs: hangTimeoutMs })
    await this.change(note).anchored()
    await until('the device has sent its changes', () => this.note?.open === 0, { timeoutMs: hangTimeoutMs })
    return this.compare()
  }

  /** Checks that each member has every change, also after members were replaced. */
  async compare(): Promise<string> {
    const client = await this.cluster.client(this.names)
    const note = await client.store.doc(key)
    await this.change(note).anchored()
    const counts = this.names.map(async (name) => {
      const { store } = await this.cluster.only(name)
      return Number((await (await store.doc(key)).read()).counter('changes').value)
    })
    const found = await Promise.all(counts)
    expect(
      found.every((count) => count === this.changes),
      () => `${this.changes} changes, found ${found.join()}`,
    )
    return `${this.changes} changes`
  }

  async close(): Promise<void> {
    await this.device?.close()
  }

  private change(note: LiveDocument): ReturnType<LiveDocument['change']> {
    this.changes++
    return note.change((doc) => doc.counter('changes').add(1))
  }
}
