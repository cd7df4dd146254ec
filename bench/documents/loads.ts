/**
 * The client loads of the document benchmark: edit throughput, propagation delay and time to open. All systems run the
 * same code.
 */
import { below, systemClock } from '../../base/index.ts'
import type { Random } from '../../base/index.ts'
import { seededRandom } from '../harness/random.ts'
import type { Peer, SharedText, TextClient } from './shared-text.ts'

/**
 * The delay measurement rotates through this many texts, so that each stays idle for longer than any system's batching
 * interval.
 */
const delayTexts = 100
const restMs = 200
const writers = 10
/** The number of edits that one writer makes before the next takes over. */
const editsPerBurst = 100
/** A writer moves the caret after about this many letters. One edit in ten is a deletion. */
const lettersPerJump = 20
const editsPerDeletion = 10

const now = (): number => systemClock.monotonicMs()
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

export class Loads {
  private readonly connect: () => Promise<TextClient>
  private texts: readonly SharedText[] = []
  private pairs: readonly (readonly [SharedText, SharedText])[] | undefined

  constructor(peer: Peer, addresses: readonly string[]) {
    this.connect = () => peer.connect(addresses)
  }

  async openTexts(clients: number, connections: number): Promise<void> {
    const openOver = async (connection: number): Promise<SharedText[]> => {
      const textClient = await this.connect()
      const texts: SharedText[] = []
      for (let client = connection; client < clients; client += connections) {
        texts.push(await textClient.open(`own/${client}`))
      }
      return texts
    }
    const texts = await Promise.all(Array.from({ length: connections }, (_, at) => openOver(at)))
    this.texts = texts.flat()
  }

  /** Edits all texts for `ms`, with up to `open` pending changes each. Returns the number of acknowledged changes. */
  async change(ms: number, open: number): Promise<number> {
    const endMs = now() + ms
    let changes = 0
    const client = async (text: SharedText): Promise<void> => {
      while (now() < endMs) {
        await text.edit(text.length, 0, 'a')
        changes++
      }
    }
    await Promise.all(this.texts.flatMap((text) => Array.from({ length: open }, () => client(text))))
    return changes
  }

  /** Measures the delays from making a change until another client receives it. */
  async measureDelays(times: number): Promise<readonly number[]> {
    this.pairs ??= await this.openPairs()
    const delays: number[] = []
    for (let at = 0; at < times; at++) {
      const [writer, reader] = this.pairs[at % delayTexts] as readonly [SharedText, SharedText]
      await pause(restMs / delayTexts)
      const startMs = now()
      const received = new Promise<void>((resolve) => reader.listen(resolve))
      const acknowledged = writer.edit(writer.length, 0, 'a')
      await received
      delays.push(now() - startMs)
      await acknowledged
    }
    return delays
  }

  private async openPairs(): Promise<readonly (readonly [SharedText, SharedText])[]> {
    const [writer, reader] = [await this.connect(), await this.connect()]
    const pairs = Array.from({ length: delayTexts }, async (_, at) => {
      const name = `told/${at}`
      const first = await writer.open(name)
      await first.edit(0, 0, 'a')
      const second = await reader.open(name)
      // In some systems a subscription becomes active only after a delay.
      let isReceived = false
      second.listen(() => void (isReceived = true))
      while (!isReceived) {
        await first.edit(first.length, 0, 'a')
        await pause(restMs)
      }
      return [first, second] as const
    })
    return Promise.all(pairs)
  }

  /**
   * Several writers edit one text one after the other, as people do over a day. Resolves with the length of the text.
   */
  async write(name: string, edits: number): Promise<number> {
    const texts: SharedText[] = []
    for (let at = 0; at < writers; at++) {
      const textClient = await this.connect()
      const text = await textClient.open(name)
      if (at === 0) await text.edit(0, 0, 'a')
      texts.push(text)
    }
    const random = seededRandom()
    let length = 1
    for (let burst = 0; burst < edits / editsPerBurst; burst++) {
      const text = texts[burst % writers] as SharedText
      while (text.length !== length) await pause(1)
      await type(text, random)
      length = text.length
    }
    for (const text of texts) await text.close()
    return length
  }

  /** Measures the time to load the complete text, each time with a new client. */
  async open(name: string, length: number, times: number): Promise<readonly number[]> {
    const taken: number[] = []
    for (let time = 0; time < times; time++) {
      const textClient = await this.connect()
      const startMs = now()
      const text = await textClient.open(name)
      taken.push(now() - startMs)
      if (text.length !== length) throw new Error(`${text.length} letters came instead of ${length}`)
      await text.close()
      await textClient.close()
    }
    return taken
  }
}

/** Types letters at changing positions, with some deletions. */
async function type(text: SharedText, random: Random): Promise<void> {
  const edits: Promise<void>[] = []
  let caret = text.length
  for (let edit = 0; edit < editsPerBurst; edit++) {
    if (below(random, lettersPerJump) === 0) caret = below(random, text.length + 1)
    if (caret > 0 && below(random, editsPerDeletion) === 0) edits.push(text.edit(--caret, 1, ''))
    else edits.push(text.edit(caret++, 0, 'abcdefghijklmnopqrstuvwxyz '.charAt(below(random, 27))))
  }
  await Promise.all(edits)
}
