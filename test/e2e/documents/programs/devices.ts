/**
 * A test process that runs several devices, each with its own folder. Each edits one document that all devices share,
 * and one that only some share. A change adds an item, a character and a count together, so comparing the three reveals
 * a partial, duplicate or lost change.
 */
import { createHash } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from 'nitrostate'
import type { Client, LiveDocument } from 'nitrostate'
import { answer } from '../answering.ts'

/** The process's argument, as JSON. */
export interface DevicesOptions {
  readonly endpoints: readonly string[]
  /** Each device keeps its documents in a folder in here. */
  readonly folder: string
  /** The numbers of the devices. */
  readonly numbers: readonly number[]
  /** Distinguishes the restarts of the process. */
  readonly life: number
  /** The number of documents that only some devices share. */
  readonly rooms: number
}

export type DevicesCommand =
  /** Write until the command `rest`. */
  | { readonly kind: 'write' }
  /** Stop writing, and reply with {@link WriteSummary} when all changes are committed. */
  | { readonly kind: 'rest' }
  /** Answer with a hash of each document's value at this revision or later: {@link Digests}. */
  | { readonly kind: 'read'; readonly revision: number }

/** Reports a committed or rejected change. */
export type DevicesEvent =
  | { readonly anchored: string; readonly document: string }
  | { readonly refused: string; readonly document: string }

/** How many changes these devices have made since the process started. */
export interface WriteSummary {
  readonly changes: number
}

/** By document, from each device. */
export type Digests = readonly (readonly [document: string, digest: string])[]

const { endpoints, folder, numbers, life, rooms } = JSON.parse(process.argv[2] ?? '{}') as DevicesOptions
const pauseMs = 1_500
let isResting = false
let changes = 0

const say = (said: DevicesEvent): void => void process.send?.(said)

class Device {
  readonly documents: readonly LiveDocument[]
  private readonly number: number
  private made = 0
  private receipts: Promise<void>[] = []

  static async start(number: number): Promise<Device> {
    const client: Client = await connect({ endpoints, storage: `${folder}/${number}`, name: `device-${number}` })
    const names = ['board', `room/${number % rooms}`]
    return new Device(number, await Promise.all(names.map((name) => client.store.doc(name))))
  }

  private constructor(number: number, documents: readonly LiveDocument[]) {
    this.number = number
    this.documents = documents
    for (const document of documents) {
      document.on('refused', ({ error }) => say({ refused: String(error), document: document.key }))
    }
  }

  async write(): Promise<void> {
    await delay(Math.random() * pauseMs)
    while (!isResting) {
      for (const document of this.documents) this.change(document)
      await delay(pauseMs)
    }
    await Promise.all(this.receipts)
  }

  private change(document: LiveDocument): void {
    const item = `${this.number}.${life}.${this.made++}`
    const receipt = document.change((doc) => {
      const [items, text] = [doc.list('items'), doc.text('text')]
      items.insert(Math.floor(Math.random() * (items.length + 1)), [item])
      text.insert(Math.floor(Math.random() * (text.length + 1)), '.')
      doc.counter('count').add(1)
      doc.register('last').set(item)
      doc.map('devices').set(String(this.number), item)
    })
    changes++
    const anchored = receipt.anchored().then(
      () => say({ anchored: item, document: document.key }),
      (error: unknown) => say({ refused: String(error), document: document.key }),
    )
    this.receipts.push(anchored)
  }
}

const devices = await Promise.all(numbers.map((number) => Device.start(number)))
const documents = devices.flatMap((device) => device.documents)
let writing: Promise<void>[] = []

async function digestOf(document: LiveDocument, least: number): Promise<Digests[number]> {
  await document.reach(least, { timeoutMs: 60_000 })
  return [document.key, createHash('sha256').update(JSON.stringify(document.value())).digest('hex')]
}

answer<DevicesCommand>(async (order) => {
  if (order.kind === 'write') {
    writing = devices.map((device) => device.write())
    return undefined
  }
  if (order.kind === 'read') return Promise.all(documents.map((document) => digestOf(document, order.revision)))
  isResting = true
  await Promise.all(writing)
  // Changes from before a restart have no receipts in this process, so poll for them.
  while (documents.some(({ open }) => open > 0)) await delay(50)
  return { changes } satisfies WriteSummary
})
