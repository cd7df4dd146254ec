/** The document benchmark's adapter for automerge-repo over WebSockets. */
import { decodeSyncMessage, getHeads, splice } from '@automerge/automerge'
import { Repo } from '@automerge/automerge-repo'
import type { AutomergeUrl, DocHandle } from '@automerge/automerge-repo'
import { WebSocketClientAdapter } from '@automerge/automerge-repo-network-websocket'
import type { Peer, SharedText } from '../shared-text.ts'

interface Root {
  body: string
}

/** Maps names to the random URLs that the repository assigns. This works because all clients run in this process. */
const addressOf = new Map<string, AutomergeUrl>()

class AutomergeText implements SharedText {
  private readonly handle: DocHandle<Root>
  private readonly adapter: WebSocketClientAdapter
  private onChange: () => void = () => undefined
  /** Edits that have not appeared in the server's heads yet, oldest first. */
  private waiting: { readonly head: string; readonly done: () => void }[] = []

  constructor(handle: DocHandle<Root>, adapter: WebSocketClientAdapter) {
    this.handle = handle
    this.adapter = adapter
    adapter.on('message', this.onMessage)
  }

  private readonly onMessage = (message: { readonly type: string; documentId?: string; data?: Uint8Array }): void => {
    const { type, documentId, data } = message
    if (type !== 'sync' || documentId !== this.handle.documentId || data === undefined) return
    const { heads } = decodeSyncMessage(data)
    const last = this.waiting.findLastIndex(({ head }) => heads.includes(head))
    for (const { done } of this.waiting.splice(0, last + 1)) done()
  }

  get length(): number {
    return this.handle.doc().body.length
  }

  edit(at: number, remove: number, insert: string): Promise<void> {
    this.handle.change((root) => splice(root, ['body'], at, remove, insert))
    const [head = ''] = getHeads(this.handle.doc())
    return new Promise((done) => void this.waiting.push({ head, done }))
  }

  listen(onChange: () => void): void {
    // The event also fires for local changes, but a listening client makes none.
    this.handle.off('change', this.onChange)
    this.handle.on('change', (this.onChange = onChange))
  }

  close(): Promise<void> {
    this.adapter.off('message', this.onMessage)
    this.handle.off('change', this.onChange)
    return Promise.resolve()
  }
}

export const peer: Peer = {
  async connect([address = '']) {
    const adapter = new WebSocketClientAdapter(`ws://${address}`)
    const repo = new Repo({ network: [adapter] })
    await repo.networkSubsystem.whenReady()
    return {
      async open(name) {
        const known = addressOf.get(name)
        if (known !== undefined) return new AutomergeText(await repo.find<Root>(known), adapter)
        const handle = repo.create<Root>({ body: '' })
        addressOf.set(name, handle.url)
        return new AutomergeText(handle, adapter)
      },
      close: () => repo.shutdown(),
    }
  },
}
