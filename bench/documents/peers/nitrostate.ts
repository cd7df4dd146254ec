/** The document benchmark's adapter for our own documents. */
import type { LiveDocument } from '../../../src/api/index.ts'
import { openClients } from '../../cluster/nitrostate.ts'
import type { Peer, SharedText } from '../shared-text.ts'

const arrivalTimeoutMs = 30_000

class OurText implements SharedText {
  private readonly document: LiveDocument
  private readonly body: ReturnType<LiveDocument['text']>
  private unlisten: () => void = () => undefined

  constructor(document: LiveDocument) {
    this.document = document
    this.body = document.text('body')
  }

  get length(): number {
    return this.body.length
  }

  async edit(at: number, remove: number, insert: string): Promise<void> {
    const receipt = this.document.change((doc) => {
      const body = doc.text('body')
      if (remove > 0) body.delete(at, remove)
      if (insert !== '') body.insert(at, insert)
    })
    await receipt.anchored()
  }

  listen(onChange: () => void): void {
    this.unlisten()
    this.unlisten = this.document.on('change', ({ origin }) => {
      if (origin === 'remote') onChange()
    })
  }

  close(): Promise<void> {
    return this.document.close()
  }
}

export const peer: Peer = {
  async connect(addresses) {
    const [client] = await openClients(addresses, 1)
    if (client === undefined) throw new Error('no client')
    // Wait until the client has moved from a follower to the leader, so that reconnecting is not part of the first
    // measurement.
    const signal = AbortSignal.timeout(arrivalTimeoutMs)
    while ((await client.admin.status()).role !== 'leader') signal.throwIfAborted()
    return {
      open: async (name) => new OurText(await client.store.doc(name)),
      close: () => client.close(),
    }
  },
}
