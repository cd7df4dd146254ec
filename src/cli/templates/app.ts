/** The `app` template of `nitrostate new`: a service with one endpoint. */
import type { Project, Template } from './template.ts'

const typed = 'export function serve(app: App): App'
const documented = `\
/** @param {import('nitrostate/service').App} app */
export function serve(app)`

const service = ({ name, language }: Project): string => `\
import { service${language === 'ts' ? ', type App' : ''} } from 'nitrostate/service'
import { z } from 'zod'

// The service's contract. The command line's flags and the gateway's OpenAPI are derived from it.
export const contract = service('${name}', {
  call: {
    doc: 'Greets somebody.',
    input: z.object({ name: z.string().describe('who is greeted') }),
    output: z.object({ msg: z.string() }),
    reads: true, // it changes nothing, so GET may call it
  },
})

${language === 'ts' ? typed : documented} {
  return app.handle(contract, {
    call: ({ name }) => ({ msg: \`Hello \${name}\` }),
  })
}
`

const main = ({ language }: Project): string => `\
import { createApp } from 'nitrostate/service'
import { serve } from './service.${language}'

// The runner tells the app its cluster and its identity.
await serve(createApp()).run()
`

const test = ({ language }: Project): string => `\
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { openNode } from 'nitrostate'
import { createApp } from 'nitrostate/service'
import { contract, serve } from './service.${language}'

// A cluster of one node, in memory.
const cluster = await openNode()
await cluster.ready()
const app = serve(createApp({ cluster }))
await app.start()

after(async () => {
  await app.close()
  await cluster.close()
})

test('greets by name', async () => {
  assert.deepEqual(await app.client(contract).call({ name: 'Jane' }), { msg: 'Hello Jane' })
})

test('refuses a call without a name', async () => {
  await assert.rejects(app.call(contract.name, 'call', {}), { code: 'InvalidArgument' })
})
`

export const appTemplate: Template = {
  settings: { kind: 'app' },
  // An exact version, since there is no lockfile before the first "npm install".
  dependencies: { zod: '4.7.4' },
  sources: (project) => ({
    [`src/main.${project.language}`]: main(project),
    [`src/service.${project.language}`]: service(project),
    [`src/service.test.${project.language}`]: test(project),
  }),
  next: (name) => `${name} call --name Jane`,
}
