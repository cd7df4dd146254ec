/** The RPC benchmark's adapter for our services: two apps made with `createApp`. */
import { createApp, fixed } from '../../../src/platform/service/index.ts'
import type { Peer } from '../peer.ts'

const host = '127.0.0.1'

export const peer: Peer = {
  async serve() {
    const app = createApp({ name: 'greeter', listen: `${host}:0` })
    app.handle({ hello: ({ name }: { readonly name: string }) => ({ message: name }) })
    await app.start()
    return Number(app.address?.split(':').at(-1))
  },

  async connect(port) {
    const app = createApp({ name: 'caller', discovery: fixed({ greeter: [`${host}:${port}`] }) })
    await app.start()
    return async (name) => (await app.call<{ readonly message: string }>('greeter', 'hello', { name })).message
  },
}
