/** A document of 30 MiB is written, folded and opened on Raft and on BFT, and that causes no election. */
import { createHash, randomBytes } from 'node:crypto'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { isNitroError } from '../../../base/index.ts'
import type { DocumentValues } from '../../../src/api/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { Cluster, consensusArgs, expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { EditorsPart } from './part.ts'

const key = 'report'
const mebibyte = 1 << 20
const timeoutMs = 600_000
/** Of the document, so much is text, and so much is small values. The rest is images. */
const shares = { text: 0.2, cells: 0.02 }
const cellBytes = 32

const letters = (bytes: number): string => randomBytes(bytes >> 1).toString('hex')

const digestOf = (doc: DocumentValues): string => createHash('sha256').update(JSON.stringify(doc.value())).digest('hex')

async function metric(cluster: Cluster, name: string): Promise<number> {
  let sum = 0
  for (const member of cluster.running) {
    const lines = (await (await fetch(`http://${cluster.at(member).address}/metrics`)).text()).split('\n')
    for (const line of lines) if (line.startsWith(name)) sum += Number(line.split(' ').at(-1))
  }
  return sum
}

/** Writes the document, and returns its digest. */
async function write(client: Client, bytes: number): Promise<string> {
  await using doc = await client.store.doc(key)
  for (let left = bytes * shares.text; left > 0; left -= 100_000)
    await doc.change((one) => one.text('body').insert(0, letters(100_000))).anchored()
  for (let cell = 0; cell * cellBytes < bytes * shares.cells;) {
    const fill = (one: DocumentValues): void => {
      for (const end = cell + 1_000; cell < end; cell++) one.map('cells').set(`cell ${cell}`, cell)
    }
    await doc.change(fill).anchored()
  }
  for (const image of [1, 2, 3, 4, 5]) {
    const imageBytes = (bytes * (1 - shares.text - shares.cells)) / 5
    await doc.change((one) => one.map('images').set(`image ${image}`, letters(imageBytes))).anchored()
  }
  return digestOf(doc)
}

async function run(report: Report, cluster: Cluster, consensus: string, mebibytes: number): Promise<void> {
  const { founders } = cluster
  const start = async (names: readonly string[]): Promise<void> => {
    for (const name of names) cluster.start(name)
    for (const name of names)
      await until(`${name} is ready`, async () => (await cluster.status(name))?.ready, { timeoutMs })
  }
  await start(founders)
  const client = await cluster.client(founders, 60_000)
  await until('flag 16 is on', async () => (await client.admin.status()).active.includes('flag 16'))
  const opens = async (reader: Client): Promise<void> => {
    await using doc = await reader.store.doc(key, { timeoutMs })
    expect(digestOf(doc) === digest, 'the document differs')
  }
  // BFT has no elections. Its members replace a leader when its view times out.
  const elections = (): Promise<number> =>
    consensus === 'Raft' ? cluster.term() : metric(cluster, 'nitrostate_bft_view_timeouts_total')
  let digest = ''

  await report.check(`${consensus} takes a document of ${mebibytes} MiB`, async () => {
    digest = await write(client, mebibytes * mebibyte)
  })

  await report.check(`on ${consensus}, folding it and opening it through each member causes no election`, async () => {
    const before = await elections()
    await client.store.forgetDoc(key, { timeoutMs })
    for (const name of founders) await opens(await cluster.only(name))
    const count = (await elections()) - before
    expect(count === 0, `${count} elections, at a load of ${loadavg()[0]?.toFixed(1)}`)
    expect((await metric(cluster, 'nitrostate_documents_folds_refused_total')) === 0, 'a fold was refused')
    return `${(await client.admin.usage()).kinds.documents.bytes} bytes`
  })

  if (consensus === 'BFT') {
    await report.check('a client with agree opens it', async () => {
      await using reader = await connect({ endpoints: cluster.endpoints(), agree: true })
      await opens(reader)
    })
  }

  await report.check('beyond the limit a change is refused once, and is taken after a deletion', async () => {
    await client.admin.configure({ documentBytes: mebibytes * mebibyte })
    await using doc = await client.store.doc(key, { timeoutMs })
    const refusals: Error[] = []
    doc.on('refused', ({ error }) => refusals.push(error))
    const paste = (): Promise<unknown> =>
      doc.change((one) => one.map('images').set('new', letters((mebibytes * mebibyte) / 10))).anchored({ timeoutMs })
    await paste().catch(() => undefined)
    expect(refusals.length === 1 && isNitroError(refusals[0], 'LimitExceeded'), () => `refusals: ${refusals.join()}`)
    await doc.change((one) => one.map('images').delete('image 1')).anchored({ timeoutMs })
    await paste()
    digest = digestOf(doc)
    return refusals[0]?.message ?? ''
  })

  await report.check('a member that was killed loads it, and all members agree', async () => {
    await cluster.server('n1').kill()
    await start(['n1'])
    await opens(await cluster.client(['n1']))
    return cluster.hashesAgree(founders)
  })
}

export const large: EditorsPart = async ({ report, directory, isShort }) => {
  for (const [consensus, founders, args] of [
    ['Raft', ['n1', 'n2', 'n3'], []],
    ['BFT', ['n1', 'n2', 'n3', 'n4'], consensusArgs('bft')],
  ] as const) {
    const cluster = await Cluster.make({ directory: join(directory, consensus), founders, args, hasLiar: false })
    try {
      await run(report, cluster, consensus, isShort ? 3 : 30)
    } finally {
      await cluster.close()
    }
  }
}
