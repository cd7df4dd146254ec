/**
 * The baseline of the document benchmark, built on plain keys: a text is a key, an edit puts a new value, and other
 * clients receive it through a watch.
 */
import type { Store } from '../../../src/api/index.ts'
import { openClients } from '../../cluster/nitrostate.ts'
import { seededRandom } from '../../harness/random.ts'
import type { Peer, SharedText } from '../shared-text.ts'

const value = seededRandom().bytes(256)

class OneKey implements SharedText {
  readonly length = 0
  private readonly store: Store
  private readonly key: string
  private onChange: (() => void) | undefined
  private readonly watching = new AbortController()

  constructor(store: Store, name: string) {
    this.store = store
    this.key = `puts/${name}`
  }

  async edit(): Promise<void> {
    await this.store.put(this.key, value)
  }

  listen(onChange: () => void): void {
    const isWatched = this.onChange !== undefined
    this.onChange = onChange
    if (!isWatched) void this.follow()
  }

  private async follow(): Promise<void> {
    const { signal } = this.watching
    try {
      for await (const _ of this.store.watch({ key: this.key, signal })) this.onChange?.()
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  close(): Promise<void> {
    this.watching.abort()
    return Promise.resolve()
  }
}

export const peer: Peer = {
  async connect(addresses) {
    const [client] = await openClients(addresses, 1)
    if (client === undefined) throw new Error('no client')
    return { open: (name) => Promise.resolve(new OneKey(client.store, name)), close: () => client.close() }
  },
}
