/** Eight users keep talking through a rolling deploy and a killed leader. */
import { join } from 'node:path'
import { type ScenarioContext, expect } from '../harness/index.ts'
import { Network } from '../partitions/network.ts'
import { Deployment, replicaHosts } from '../shop/deployment.ts'
import { startBrowser } from '../yjs/tab.ts'
import { checkLines, hearEachOther, idsOf, seeEachOther } from './checks.ts'
import { type User, openPage, startClient, startIdleClient } from './users.ts'

export async function checkTalk({ report, directory }: ScenarioContext): Promise<void> {
  process.env['NODE_COMPILE_CACHE'] = join(directory, 'compile-cache')
  const network = await Network.make(replicaHosts)
  // Chromium starts while the replicas found their cluster.
  const starting = startBrowser(Object.values(network.addresses))
  await using chat = await Deployment.start(directory, {}, 'test/e2e/chat/replica.ts', network)
  await using browser = await starting
  const urls = chat.serving.map(({ port }, at) => `http://${network.addresses[replicaHosts[at]]}:${port}`)
  const users = [
    ...(await Promise.all(urls.slice(0, 2).map((url, at) => openPage(at, url, browser)))),
    ...urls.flatMap((url, at) => [startClient(at, url, 'websocket'), startClient(at, url, 'polling')]),
  ]
  const overheard = urls.map(startIdleClient)

  await report.check('eight users on three replicas hear and see each other', async () => {
    await hearEachOther(users)
    await seeEachOther(users)
    return `${await checkLines(users)} lines heard`
  })
  for (const at of urls.keys()) {
    await report.check(`no line is lost, doubled or reordered while replica ${at} is deployed`, () =>
      outlast(chat, users, () => chat.stopReplica(at).then(() => at)),
    )
  }
  await report.check('no line is lost, doubled or reordered while the leader is killed and replaced', () =>
    outlast(chat, users, () => chat.killLeader()),
  )
  await report.check('fetchSockets finds all users again', () => seeEachOther(users))
  await report.check('no line has reached another room', () => {
    expect(overheard.flat().length === 0, `${overheard.flat().length} lines have`)
  })
  await report.check('no replica has logged an error, or has waited in vain for a request to end', () => {
    chat.expectNoErrors()
    const cuts = chat.log.filter((line) => line.includes('the shutdown cuts off'))
    expect(cuts.length === 0, cuts.join('\n'))
  })
}

/** `end` ends one replica, and returns its number. The users of the others must keep their connections, and go on talking. */
async function outlast(chat: Deployment, users: readonly User[], end: () => Promise<number>): Promise<string> {
  const before = await idsOf(users)
  const startMs = performance.now()
  const seconds = () => Math.round((performance.now() - startMs) / 1000)
  const ended = await end()
  const endedAfter = seconds()
  await hearEachOther(users.filter(({ replica }) => replica !== ended))
  await chat.startReplica(ended)
  const readyAfter = seconds()
  await hearEachOther(users)
  const after = await idsOf(users)
  const dropped = users.find(({ replica }, at) => replica !== ended && before[at] !== after[at])
  expect(dropped === undefined, `${dropped?.name} has lost its connection`)
  return `ended after ${endedAfter} s, ready after ${readyAfter} s, ${await checkLines(users)} lines heard so far`
}
