/** The responses of an etcd watch stream whose watchers progress at different rates, over a fake engine. */
import { expect, test } from 'vitest'
import { systemScheduler } from '../../../base/index.ts'
import { anonymous } from '../../../execution/index.ts'
import type { Engine, WatchListener } from '../../../src/api/index.ts'
import { Backend } from '../../../src/platform/gateway/etcd/node/backend.ts'
import type { EtcdNode } from '../../../src/platform/gateway/etcd/index.ts'
import type { Decoded, Encodable } from '../../../src/platform/gateway/etcd/schema/index.ts'
import { OpeningWatches } from '../../../src/platform/gateway/etcd/services/opening-watches.ts'
import { watchService } from '../../../src/platform/gateway/etcd/services/watch.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import { VirtualTime } from '../../net/schedulers.ts'
import { bytes } from './world.ts'

type Answer = Encodable<'WatchResponse'>

/** Opens a stream whose watches the test feeds. They are indexed in request order. */
async function stream() {
  const listeners: WatchListener[] = []
  /** The number of progress requests for each watch. */
  const asked: number[] = []
  const at = { revision: 0 }
  const watch: Engine['watch'] = (_request, listener) => {
    const id = listeners.push(listener) - 1
    asked[id] = 0
    return { consumed: () => {}, close: () => {}, requestProgress: () => void (asked[id] = (asked[id] ?? 0) + 1) }
  }
  const position = () => ({ id: 1, leaderId: 1, term: 1, revision: at.revision, compactRevision: 0 })
  const node = { as: () => ({ engine: { watch } }), auth: { callerOf: () => anonymous } }
  const status = () => ({ clusterId: '0123456789abcdef' })
  const clock = new VirtualTime()
  const scheduler = { ...systemScheduler, endOfTurn: () => {} }
  const backend = new Backend({
    node: () => ({ ...node, position, status }) as unknown as EtcdNode,
    clock,
    scheduler,
    crypto: nodeCrypto,
  })
  const answers: Answer[] = []
  let hear: (message: Partial<Decoded<'WatchRequest'>>) => void = () => {}
  const [method] = watchService(backend, { progressMs: 0, opening: new OpeningWatches(backend.scheduler) })
  const call = {
    timeoutMs: 1,
    token: undefined,
    peer: {},
    isJson: false,
    reply: () => {},
    signal: new AbortController().signal,
    isFull: false,
    send: (answer: Answer) => void answers.push(answer),
    drained: () => {},
    receive: ({ message }: { readonly message: typeof hear }) => (hear = message),
  }
  const { handler } = method ?? {}
  if (handler?.kind === 'duplex') void handler.run(call)
  await new Promise((resolve) => setImmediate(resolve))
  const ask = (message: Partial<Decoded<'WatchRequest'>>): void =>
    hear({ create_request: null, cancel_request: null, progress_request: null, ...message })
  const create = (key: string, more: Partial<Decoded<'WatchCreateRequest'>> = {}): void =>
    ask({
      create_request: {
        key: bytes(key),
        range_end: bytes(''),
        start_revision: 0,
        progress_notify: false,
        filters: [],
        prev_kv: false,
        watch_id: 0,
        fragment: false,
        ...more,
      },
    })
  const event = (id: number, revision: number): void => {
    at.revision = Math.max(at.revision, revision)
    const revisions = () => [{ revision, events: [] }]
    listeners[id]?.delivered({ sizeBytes: 1, revisions })
  }
  return { listeners, asked, at, answers, ask, create, event }
}

/** The watch and the revision of the store that an answer is about. */
const about = ({ watch_id, header }: Answer): readonly unknown[] => [watch_id, (header?.revision ?? 0) - 1]

test('how far all are is never told behind what one of them has been sent', async () => {
  const { listeners, asked, at, answers, ask, create, event } = await stream()
  at.revision = 10
  for (const key of ['a', 'b']) create(key)
  for (const listener of listeners) listener.opened(10)
  answers.length = 0
  ask({ progress_request: {} })
  listeners[0]?.progress(10)
  event(0, 11)
  listeners[1]?.progress(11)
  expect(answers.map(about)).toEqual([[0, 11]])
  // The watches are asked again, and now report the same revision.
  expect(asked).toEqual([2, 2])
  for (const listener of listeners) listener.progress(11)
  expect(answers.map(about)).toEqual([
    [0, 11],
    [-1, 11],
  ])
})

test('a watcher that comes while all are asked is asked, too, and one of the future has everything there is', async () => {
  const { listeners, at, answers, ask, create } = await stream()
  at.revision = 10
  create('a')
  create('future', { start_revision: 50 })
  listeners[0]?.opened(10)
  listeners[1]?.opened(48)
  answers.length = 0
  ask({ progress_request: {} })
  create('history', { start_revision: 3 })
  listeners[0]?.progress(10)
  expect(answers).toEqual([])
  listeners[2]?.opened(1)
  listeners[2]?.progress(10)
  expect(answers.map(about)).toEqual([
    [2, 1],
    [-1, 10],
  ])
})

test('requests are answered in their order, whatever opens first, is refused or is canceled', async () => {
  const { listeners, at, answers, ask, create, event } = await stream()
  at.revision = 10
  create('slow')
  create('quick')
  create('z', { range_end: bytes('a') })
  create('canceled')
  ask({ cancel_request: { watch_id: 2 } })
  listeners[1]?.opened(10)
  event(1, 11)
  expect(answers).toEqual([])
  listeners[0]?.opened(10)
  expect(answers.map(({ watch_id, created, canceled }) => [watch_id, created === true, canceled === true])).toEqual([
    [0, true, false],
    [1, true, false],
    [1, false, false],
    [-1, true, true],
    [2, true, false],
    [2, false, true],
  ])
})
