/** Configuration from files of every format. */
import { writeFileSync } from 'node:fs'
import { createApp, file } from 'nitrostate/service'
import { z } from 'zod'
import { print } from '../../0.2.0/engine/output.ts'

const texts = {
  'shop.yaml': 'db:\n  hosts: [a, b]\n',
  'shop.toml': '[db]\npoolSize = 20\n',
  'shop.json': '{ /* beyond 2 ** 53 */ "id": 9007199254740993, }',
  '.env': 'DEBUG=yes\n',
}
const schema = z.object({
  db: z.object({ hosts: z.array(z.string()), poolSize: z.number() }),
  id: z.bigint(),
  debug: z.boolean(),
})

export async function configFiles(): Promise<void> {
  for (const [name, text] of Object.entries(texts)) writeFileSync(name, text)
  await using app = createApp()
  const config = await app.config({ schema, sources: Object.keys(texts).map((name) => file(name)) })
  print('configuration', config.value)
  await config.close()
}
