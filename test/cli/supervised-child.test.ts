/** How the CLI supervises the runner and the gateway as sidecars of a node, under virtual time. */
import { expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import {
  SupervisedChild,
  type SupervisedChildOptions,
  type LogRecord,
} from '../../src/cli/sidecars/supervised-child.ts'
import { VirtualTime } from '../net/schedulers.ts'

interface FakeChild {
  readonly atMs: number
  readonly say: (line: string) => void
  readonly end: () => void
}

/** Each child exits after `lifeMs`, or when it is asked to. */
function keep(lifeMs: (count: number) => number, args: SupervisedChildOptions['args'] = async () => []) {
  const time = new VirtualTime()
  const children: FakeChild[] = []
  const records: LogRecord[] = []
  const kept = new SupervisedChild({
    clock: time,
    scheduler: time,
    logger: silentLogger,
    args,
    readyMessage: 'ready',
    onRecord: (record) => records.push(record),
    start(_args, say) {
      let end = (): void => {}
      const ended = new Promise<{ code: number; signal: null }>(
        (resolve) => (end = () => resolve({ code: 1, signal: null })),
      )
      time.after(lifeMs(children.push({ atMs: time.monotonicMs(), say, end })), end)
      return { pid: children.length, ended, stop: end, kill: end }
    },
  })
  return { time, children, records, kept }
}

test('pauses double up to half a minute, and begin anew after a good minute', async () => {
  const { time, children } = keep((count) => (count === 9 ? 60_000 : 0))
  await time.pass(152_000 + 1)
  const pauses = children.slice(1).map(({ atMs }, at) => atMs - (children[at]?.atMs ?? 0))
  expect(pauses).toEqual([500, 1000, 2000, 4000, 8000, 16_000, 30_000, 30_000, 60_500])
})

test('a start whose arguments cannot be had is tried again', async () => {
  let failures = 2
  const { time, children } = keep(
    () => 1e9,
    async () => (failures-- > 0 ? Promise.reject(new Error('no leader')) : []),
  )
  await time.pass(10_000)
  expect(children.map(({ atMs }) => atMs)).toEqual([1500])
})

test.each([
  ['while it runs', 1e9],
  ['in a pause', 0],
])('after a stop %s nothing is started', async (_when, lifeMs) => {
  const { time, children, kept } = keep(() => lifeMs)
  await time.pass(100)
  await time.until(kept.stop())
  await time.pass(100_000)
  expect(children).toHaveLength(1)
})

test('a stop does not wait for arguments, which then start nothing', async () => {
  let give = (_args: string[]): void => {}
  const { time, children, kept } = keep(
    () => 0,
    () => new Promise((resolve) => (give = resolve)),
  )
  await kept.stop()
  give([])
  await time.pass(1000)
  expect(children).toEqual([])
})

test('who waits for a child that works cuts its pause short, and lines that are no JSON are errors', async () => {
  const { time, children, records, kept } = keep((count) => (count === 1 ? 0 : 1e9))
  await time.pass(100)
  const ready = kept.ready()
  await time.pass(1)
  for (const line of ['null', 'Error: boom', '{"level":"info","time":"t","msg":"ready","address":"a:1"}'])
    children[1]?.say(line)
  await time.until(ready)
  expect(children[1]?.atMs).toBe(100)
  expect(records).toEqual([
    { level: 'error', msg: 'null', fields: {} },
    { level: 'error', msg: 'Error: boom', fields: {} },
    { level: 'info', msg: 'ready', fields: { address: 'a:1' } },
  ])
})
