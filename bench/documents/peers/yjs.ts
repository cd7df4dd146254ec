/** The document benchmark's adapter for Yjs with y-websocket, which opens one connection per document. */
import { WebSocket } from 'ws'
import { WebsocketProvider, messageSync } from 'y-websocket'
import { Doc } from 'yjs'
import type { Peer, SharedText } from '../shared-text.ts'

// Each provider adds an exit listener to the process.
process.setMaxListeners(0)

class YjsText implements SharedText {
  private readonly doc = new Doc()
  private readonly body = this.doc.getText('body')
  private readonly provider: WebsocketProvider
  /** Edits that the server has not sent back yet, the oldest first. */
  private readonly waiting: (() => void)[] = []
  private onChange: () => void = () => undefined

  constructor(address: string, name: string) {
    this.provider = new WebsocketProvider(`ws://${address}`, name, this.doc, {
      WebSocketPolyfill: WebSocket as unknown as typeof globalThis.WebSocket,
      // Otherwise copies in one process would synchronize directly, bypassing the server.
      disableBc: true,
    })
    const handle = this.provider.messageHandlers[messageSync]
    this.provider.messageHandlers[messageSync] = (...given) => {
      let isNew = false
      const note = (): void => void (isNew = true)
      this.doc.once('update', note)
      handle?.(...given)
      this.doc.off('update', note)
      // The server also echoes an update to its sender, which serves as the acknowledgement.
      if (isNew) this.onChange()
      else this.waiting.shift()?.()
    }
  }

  async synced(): Promise<this> {
    await new Promise<void>((resolve) => {
      this.provider.on('sync', (isSynced) => {
        if (isSynced) resolve()
      })
    })
    return this
  }

  get length(): number {
    return this.body.length
  }

  edit(at: number, remove: number, insert: string): Promise<void> {
    return new Promise((resolve) => {
      this.waiting.push(resolve)
      this.doc.transact(() => {
        if (remove > 0) this.body.delete(at, remove)
        if (insert !== '') this.body.insert(at, insert)
      })
    })
  }

  listen(onChange: () => void): void {
    this.onChange = onChange
  }

  close(): Promise<void> {
    this.provider.destroy()
    this.doc.destroy()
    return Promise.resolve()
  }
}

export const peer: Peer = {
  connect: ([address = '']) =>
    Promise.resolve({
      open: (name) => new YjsText(address, name).synced(),
      close: () => Promise.resolve(),
    }),
}
