/**
 * Checks that this build's Yjs gateway opens the documents that y-websocket editors stored through the gateway of a
 * release.
 */
import { join } from 'node:path'
import { WebSocket } from 'ws'
import { WebsocketProvider } from 'y-websocket'
import { Doc } from 'yjs'
import type { Client } from '../../../src/client/index.ts'
import { Cluster, ServerProcess, freePorts, until } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import type { Build, Builds } from '../builds.ts'
import { compareReadings } from '../frozen.ts'

interface Gateway {
  readonly store: Client['store']
  /** Connects an editor, and resolves when it has the document. */
  readonly open: (name: string) => Promise<WebsocketProvider>
}

const names = ['notes/folded', 'notes/unfolded'] as const

export async function editors(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('Yjs editors')
  const ports = await freePorts(2)
  await report.check('they get what the gateway of the release stored, and go on editing', async () => {
    const written = join(directory, 'written')
    await withGateway(builds.released, written, ports, write)
    return compareReadings(builds, 'engine/editors', written, (build, copy) => withGateway(build, copy, ports, read))
  })
}

/**
 * A gateway folds (compacts) a document when its last editor leaves. One document stays unfolded, because its editors
 * remain connected until the gateway is killed.
 */
async function write(gateway: Gateway): Promise<void> {
  const { store } = gateway
  for (const name of names) {
    const pair = [await gateway.open(name), await gateway.open(name)] as const
    await type(pair[0], pair[1], 'One.')
    await type(pair[1], pair[0], ' Two.')
    if (name === 'notes/unfolded') continue
    for (const editor of pair) editor.disconnect()
    const log = await store.updates(name)
    await until('the gateway folds the document', async () => (await log.read()).base !== undefined)
  }
}

async function read(gateway: Gateway): Promise<string> {
  const { store } = gateway
  const lines: string[] = []
  for (const name of names) {
    const { base } = await (await store.updates(name)).read()
    const [one, other] = [await gateway.open(name), await gateway.open(name)]
    lines.push(`${name} ${base === undefined ? 'without' : 'with'} a base: ${textOf(one)}`)
    await type(one, other, ' Later.')
    lines.push(`${name} for a new editor: ${textOf(await gateway.open(name))}`)
  }
  return lines.join('\n')
}

function textOf({ doc }: WebsocketProvider): string {
  return doc.getText('body').toJSON()
}

/** Types at the end of the text. The other editor gets the words only when the cluster has them on disk. */
async function type(writer: WebsocketProvider, reader: WebsocketProvider, words: string): Promise<void> {
  const body = writer.doc.getText('body')
  body.insert(body.length, words)
  await until(`the other editor gets "${words}"`, () => textOf(reader).endsWith(words))
}

/**
 * Runs a server and a gateway of one build until the callback finishes. The gateway is then killed, so that it folds
 * nothing more.
 */
async function withGateway<T>(
  { main }: Build,
  directory: string,
  [serverPort = 0, gatewayPort = 0]: readonly number[],
  work: (gateway: Gateway) => Promise<T>,
): Promise<T> {
  const cluster = await Cluster.make({ directory, founders: ['n1'], ports: [serverPort] })
  const address = `127.0.0.1:${gatewayPort}`
  const providers: WebsocketProvider[] = []
  const open = async (name: string): Promise<WebsocketProvider> => {
    const provider = new WebsocketProvider(`ws://${address}`, name, new Doc(), {
      WebSocketPolyfill: WebSocket as unknown as typeof globalThis.WebSocket,
      // Otherwise the editors in this process would sync directly, bypassing the gateway.
      disableBc: true,
    })
    providers.push(provider)
    await until(`an editor gets ${name}`, () => provider.synced)
    return provider
  }
  let gateway: ServerProcess | undefined
  try {
    cluster.main = main
    await cluster.startWhole(['n1'])
    const args = ['--listen', address, '--endpoints', cluster.at('n1').address]
    gateway = new ServerProcess({ words: ['gateway', 'yjs'], args, main, logPath: join(directory, 'gateway.log') })
    await gateway.wrote(/listening/, 60_000)
    return await work({ store: (await cluster.only('n1')).store, open })
  } finally {
    await gateway?.kill()
    for (const provider of providers) {
      provider.destroy()
      provider.doc.destroy()
    }
    await cluster.close()
  }
}
