/**
 * Clients in Node and in a browser start at a member that replays, alters and withholds their frames and answers. A
 * client leaves that member at its first lie, so the requests are shared out among many clients.
 */
import { Site } from '../browser/site.ts'
import { expect, liar, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { Browser } from '../notes/tab.ts'
import type { Tab } from '../notes/tab.ts'
import { HostileCluster, honest } from './hostile-cluster.ts'
import type { Lie } from './lies.ts'
import type { Visit } from './page.ts'
import { keysOfClient, requestsOf, work } from './workload.ts'

const allLies: readonly Lie[] = [
  'alters the answers',
  'replays a receipt',
  'runs the frame and denies it',
  'alters the commands and signs them itself',
  'withholds the frame',
  'withholds the receipt',
]

/** Runs one client that works below the prefix, and resolves with its wrong answers. */
type RunClient = (prefix: string) => Promise<readonly string[]>

interface Crowd {
  readonly user: string
  readonly run: RunClient
  /** The least number of clients. More follow until the user has been told each of `lies`. */
  readonly clients: number
  readonly lies: readonly Lie[]
  readonly atOnce: number
}

export async function requests(report: Report, directory: string, isShort: boolean): Promise<void> {
  report.section('clients start at a member that replays, alters and withholds')
  const rounds = isShort ? 2 : 10
  const site = await Site.serve('test/e2e/receipts/page.ts')
  await using hostile = await HostileCluster.start({ directory, args: ['--allow-origin', site.origin] })
  // The members' own authority has signed their certificates.
  using browser = await Browser.start(directory, 'browser', ['--ignore-certificate-errors'])
  const [identity, invite] = await Promise.all([hostile.identity('node'), hostile.invite('page')])
  const tab = await browser.open(site.origin)
  await until('the page has loaded', () => tab.see(`'visit' in globalThis`))

  const prefixes: string[] = []
  const inNode: RunClient = async (prefix) => {
    await using client = await hostile.connect([liar], { identity, verify: true })
    return await work(client.store, prefix, rounds)
  }
  const endpoints = hostile.cluster.endpoints(hostile.cluster.founders).map((address) => `wss://${address}`)
  const inBrowser: RunClient = (prefix) => visit(tab, { endpoints, first: liar, invite, prefix, rounds })
  const crowds: Readonly<Record<string, Crowd>> = {
    Node: { user: 'node', run: inNode, clients: isShort ? 6 : 36, lies: allLies, atOnce: 3 },
    Chromium: {
      user: 'page',
      run: inBrowser,
      clients: isShort ? 1 : 14,
      lies: isShort ? allLies.slice(0, 1) : allLies,
      atOnce: isShort ? 1 : 2,
    },
  }
  await hostile.liar.behave({ lies: allLies, honestFrames: rounds >> 1, replays: true })
  await Promise.all(
    Object.entries(crowds).map(([name, crowd]) =>
      report.check(`clients in ${name} are lied to, and get only right answers`, async () => {
        const done = await runCrowd(hostile, crowd)
        prefixes.push(...done)
        const told = (await hostile.liar.deeds()).lies[crowd.user] ?? []
        return `${done.length * requestsOf(rounds)} requests of ${done.length} clients, ${told.length} lies`
      }),
    ),
  )
  site.close()
  await report.check('the liar has meanwhile put frames into the log again', async () => {
    const { replayed } = await hostile.liar.deeds()
    expect(replayed >= prefixes.length, `only ${replayed} replays were applied`)
    return `${replayed} frames`
  })

  // This comes last, because the others then no longer listen to the liar.
  await report.check('honest members refuse commands that were altered under their signature', async () => {
    await hostile.liar.behave({ lies: ['alters the commands under their signature'] })
    await until('the liar has altered a frame', async () => {
      const prefix = `app/altered/${prefixes.length}`
      expectNone(await inNode(prefix))
      prefixes.push(prefix)
      return (await hostile.liar.deeds()).lies['node'] !== undefined
    })
    for (const name of honest) await hostile.cluster.server(name).wrote(/"peer":"liar".*bad message from a peer/)
  })
  await report.check('each honest member has executed each put once', async () => {
    for (const name of honest) await expectEachOnce(hostile, name, prefixes, rounds)
    const made = prefixes.length * requestsOf(rounds)
    expect(isShort || made >= 10_000, `only ${made} requests were made`)
    return `${made} requests; ${await hostile.cluster.hashesAgree(honest)}`
  })
}

/** Resolves with the prefixes that the clients have written. */
async function runCrowd(
  { liar: lying }: HostileCluster,
  { user, run, clients, lies, atOnce }: Crowd,
): Promise<string[]> {
  const prefixes: string[] = []
  const untold = async (): Promise<Lie[]> => {
    const told = (await lying.deeds()).lies[user] ?? []
    return lies.filter((lie) => !told.includes(lie))
  }
  const lane = async (): Promise<void> => {
    while (prefixes.length < clients || (await untold()).length > 0) {
      expect(prefixes.length < clients + 100, 'the clients leave the liar before it has lied')
      const prefix = `app/${user}/${prefixes.length}`
      prefixes.push(prefix)
      expectNone(await run(prefix))
    }
  }
  await Promise.all(Array.from({ length: atOnce }, lane))
  return prefixes
}

/** One call into the page must not take long, so the result is polled. */
async function visit(tab: Tab, asked: Visit): Promise<readonly string[]> {
  const result = `globalThis[${JSON.stringify(asked.prefix)}]`
  await tab.see(`void visit(${JSON.stringify(asked)}).then((wrong) => (${result} = wrong))`)
  return (await until('the page is done', () => tab.see(result), { timeoutMs: 180_000 })) as readonly string[]
}

function expectNone(wrong: readonly string[]): void {
  expect(wrong.length === 0, () => wrong.slice(0, 10).join('\n'))
}

async function expectEachOnce(
  { cluster }: HostileCluster,
  name: string,
  prefixes: readonly string[],
  rounds: number,
): Promise<void> {
  let keys = 0
  for await (const entry of (await cluster.only(name)).store.entries({ prefix: 'app/' })) {
    keys++
    const isRight = entry.text() === String(rounds) && entry.version === rounds
    expect(isRight, () => `at ${name}, ${entry.keyText()} has value ${entry.text()} and version ${entry.version}`)
  }
  expect(keys === prefixes.length * keysOfClient, `${name} has ${keys} keys`)
}
