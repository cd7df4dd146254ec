/** A board of `store.doc` with 20 shapes at fractional coordinates takes 1,000,000 moves, and images up to the size limit. */
import { isDeepStrictEqual } from 'node:util'
import { isNitroError } from '../../../base/index.ts'
import type { LiveDocument, Receipt } from '../../../src/api/index.ts'
import { Cluster, expect, until } from '../harness/index.ts'
import type { EditorsPart } from './part.ts'

const names = ['n1']
const shapes = 20
const movesPerRound = 5_000
const timeoutMs = 300_000

function move(board: LiveDocument, number: number): Receipt {
  return board.change((doc) => doc.map('shapes').set(`shape-${number % shapes}`, { x: number + 0.5, y: number / 3 }))
}

export const board: EditorsPart = async ({ report, directory, isShort }) => {
  const moves = isShort ? 50_000 : 1_000_000
  const [limit, image] = isShort ? [2 << 20, 600_000] : [32 << 20, 5_400_000]
  const cluster = await Cluster.make({ directory, founders: names })
  await cluster.startWhole(names)
  const refusals: Error[] = []
  const open = async (): Promise<LiveDocument> => {
    const opened = await (await cluster.client(names, timeoutMs)).store.doc('board')
    opened.on('refused', ({ error }) => refusals.push(error))
    return opened
  }
  const { admin, store } = await cluster.client(names)
  await until('large documents are in force', async () => (await admin.status()).active.includes('flag 16'))
  if (isShort) await admin.configure({ documentBytes: limit })
  const [ann, ben] = [await open(), await open()]
  const equal = (a: LiveDocument, b: LiveDocument): Promise<unknown> =>
    until('both have the same board', () => isDeepStrictEqual(a.value(), b.value()), { timeoutMs })

  await report.check(`a board takes ${moves.toLocaleString('en')} moves of two writers, each a change`, async () => {
    for (let made = 0; made < moves;) {
      const receipts = Array.from({ length: movesPerRound }, () => move(made % 2 === 0 ? ann : ben, made++))
      await Promise.all(receipts.slice(-2).map((receipt) => receipt.anchored({ timeoutMs })))
    }
    const cem = await open()
    await equal(cem, ann)
    await equal(cem, ben)
    expect(refusals.length === 0, () => `${refusals.length} refusals: ${refusals[0]?.message}`)
    for (let number = moves - shapes; number < moves; number++) {
      const found = cem.map('shapes').get(`shape-${number % shapes}`)
      expect(isDeepStrictEqual(found, { x: number + 0.5, y: number / 3 }), `move ${number} is missing`)
    }
    await cem.close()
    for await (const { sizeBytes } of store.docs({ prefix: 'board' })) return `${sizeBytes} bytes are stored`
    return undefined
  })

  const paste = (number: number): Receipt =>
    ann.change((doc) => doc.map('images').set(`image-${number}`, new Uint8Array(image).fill(number)))
  const fitting = Math.floor(limit / image)

  await report.check(`it takes ${fitting} images of ${image / 1e6} MB, and refuses the next one once`, async () => {
    for (let number = 0; number < fitting; number++) await paste(number).anchored({ timeoutMs })
    const [tooMuch, later] = [paste(fitting), move(ann, 0)]
    await later.anchored({ timeoutMs })
    const [error] = refusals
    expect(tooMuch.state === 'refused' && refusals.length === 1, `${refusals.length} refusals`)
    expect(isNitroError(error, 'LimitExceeded'), () => String(error))
    return error.message
  })

  await report.check('after a deletion it takes that image, and everybody has it', async () => {
    ann.change((doc) => doc.map('images').delete('image-0'))
    await paste(fitting).anchored({ timeoutMs })
    await equal(ann, ben)
    await equal(ann, await open())
  })
  await cluster.close()
}
