/** A service that reads its secret from the cluster for every call. */
import { createApp } from 'nitrostate/service'

const app = createApp({ name: 'safe' })
await app.handle({ Open: async () => ({ code: await app.settings().get('code') }) }).run()
