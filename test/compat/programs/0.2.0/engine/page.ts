/** Documents in IndexedDB: a web page whose steps are called from outside, where the cluster is started and stopped between them. */
import { connect } from 'nitrostate'
import { readOffline, readOnline, writeOffline, writeOnline } from './notebook.ts'

const storage = 'notebook'

const steps: Record<string, (endpoints: string[]) => Promise<void>> = {
  async writeOnline(endpoints) {
    await using device = await connect({ endpoints, storage })
    await using other = await connect({ endpoints })
    await writeOnline(device, other)
  },
  async writeOffline(endpoints) {
    await using device = await connect({ endpoints, storage, timeoutMs: 500 })
    await writeOffline(device)
  },
  async readOffline(endpoints) {
    // The client stays open, and sends the changes when the cluster is back.
    await readOffline(await connect({ endpoints, storage }))
  },
  async readOnline(endpoints) {
    await using other = await connect({ endpoints })
    await readOnline(other)
  },
}

Object.assign(globalThis, { steps })
