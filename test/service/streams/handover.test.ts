/** A second consumer joins while the first one handles events that take much longer than `drainMs`. */
import { expect, test } from 'vitest'
import { StreamFixture } from './fixture.ts'

async function joinBusyConsumer() {
  const scene = await StreamFixture.begin()
  const started: string[] = []
  const running = new Set<AbortSignal>()
  const join = async (name: string) => {
    const instance = await scene.startApp({ drainMs: 2_000 })
    const stream = instance.app.stream<string>('s', { partitions: 2 })
    const consumer = stream.consume(
      'g',
      async ({ value }, { signal }) => {
        started.push(`${name} ${value}`)
        running.add(signal)
        await instance.pause(value === 'slow' ? 60_000 : 1)
        running.delete(signal)
      },
      { from: 'earliest' },
    )
    return { ...instance, stream, consumer }
  }
  const first = await join('first')
  await scene.answer(first.stream.append(['slow', 'slow', 'quick', 'quick']))
  await scene.until(() => running.size === 2)
  const signals = [...running]
  const second = await join('second')
  await scene.world.run(20_000)
  return { scene, first, second, started, aborted: () => signals.map(({ aborted }) => aborted) }
}

test('a partition moves only after its running event has ended', async () => {
  const { scene, started, aborted } = await joinBusyConsumer()
  expect(aborted()).toEqual([false, false])
  await scene.world.run(41_000)
  expect(started.toSorted()).toEqual(['first quick', 'first slow', 'first slow', 'second quick'])
  expect(scene.log).toHaveLength(1)
})

test('a handler that delays a handover for longer than drainMs is reported once', async () => {
  const { scene } = await joinBusyConsumer()
  expect(scene.log).toEqual([
    'a partition cannot move to another consumer: the handler of its event has not returned; if it hangs, close this consumer',
  ])
})

test('nothing is repeated if the new consumer leaves before the partition has moved', async () => {
  const { scene, second, started } = await joinBusyConsumer()
  await scene.answer(second.consumer.close())
  await scene.world.run(41_000)
  expect(started).toEqual(['first slow', 'first slow', 'first quick', 'first quick'])
})

test('a consumer that closes during a handover gives its handlers drainMs from then on', async () => {
  const { scene, first, started, aborted } = await joinBusyConsumer()
  void first.consumer.close()
  await scene.world.run(1_900)
  expect(aborted()).toEqual([false, false])
  await scene.world.run(600)
  expect(aborted()).toEqual([true, true])
  expect(started).toContain('second slow')
})

test('a consumer that loses its locks during a handover aborts all its handlers', async () => {
  const { scene, first, aborted } = await joinBusyConsumer()
  expect(aborted()).toEqual([false, false])
  await scene.answer(first.client.close())
  await scene.world.run(100)
  expect(aborted()).toEqual([true, true])
})
