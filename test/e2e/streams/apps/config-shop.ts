/** A test app that watches its configuration, and prints each value with its time of arrival. */
import { createApp, defaults, env, file, stored } from 'nitrostate/service'
import { z } from 'zod'

const Shop = z.object({
  motto: z.string(),
  db: z.object({ url: z.string(), poolSize: z.number().max(100), password: z.string().optional() }),
})

const app = createApp({ name: 'shop' })
void app.run()
const first = defaults({ motto: 'none', db: { url: 'none', poolSize: 1 } })
const sources = [first, file('shop.json', { optional: true }), stored('config/shop/'), app.settings(), env('SHOP_')]
for await (const { motto, db } of await app.config({ schema: Shop, sources })) {
  console.log(JSON.stringify({ atMs: Date.now(), motto, ...db }))
}
