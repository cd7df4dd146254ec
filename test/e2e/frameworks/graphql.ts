/** The recipe for GraphQL subscriptions, with GraphQL Yoga. */
import { expect, within } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Workspace } from '../toolchains/workspace.ts'
import { Fleet, readProgram } from './fleet.ts'

export async function graphql(report: Report, workspace: Workspace): Promise<void> {
  const packages = ['graphql@16', 'graphql-yoga@6.2.0', 'graphql-subscriptions@3.1.0']
  const project = await workspace.project('graphql', ...packages)
  project.saveRecipe('GraphQL subscriptions', 'pubsub.mjs')
  project.write('server.mjs', readProgram('graphql-server.mjs'))
  const fleet = await Fleet.of({ project, start: 'node server.mjs' })
  const send = (index: number, query: string, accept = 'application/json') =>
    fetch(`${fleet.url(index)}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', accept },
      body: JSON.stringify({ query }),
    })
  await report.check('a subscriber gets the events of its topic from every replica', async () => {
    await Promise.all([0, 1, 2].map((index) => fleet.start(index)))
    const subscription = await send(0, 'subscription { said(room: "lobby") }', 'text/event-stream')
    // Node cancels a body that nobody has begun to read, once it collects the response.
    const texts = subscription.body.pipeThrough(new TextDecoderStream())
    for (const index of [0, 1, 2]) {
      await send(index, 'mutation { say(room: "kitchen", text: "other") }')
      await send(index, `mutation { say(room: "lobby", text: "from ${index}") }`)
    }
    let events = ''
    const hearAll = async (): Promise<void> => {
      for await (const text of texts) {
        events += text
        if (new Set(events.match(/from \d/g)).size === 3) return
      }
    }
    await within(60_000, 'three events arrive', hearAll())
    expect(events.match(/"said"/g)?.length === 3, events)
  })
  await fleet.kill()
}
