import { expect, test } from 'vitest'
import { Queues } from '../../../src/queues/queues.ts'
import { begin, never } from './fixture.ts'

test('requests keep their time limit and signal while the app is still connecting', async () => {
  const { process, answer } = await begin()
  const { clock, scheduler, random } = process.ports
  const queue = new Queues({ clock, scheduler, random, timeoutMs: 5_000, known: {}, state: never }).queue('q', {})
  await expect(answer(queue.cancel('a', { timeoutMs: 100 }))).rejects.toMatchObject({ details: { waitMs: 100 } })
  await expect(answer(queue.status({ signal: AbortSignal.abort('enough') }))).rejects.toBe('enough')
  await expect(answer(queue.addMany([{ data: 1 }], { timeoutMs: 100 }))).rejects.toMatchObject({
    code: 'Timeout',
    details: { added: 0, uncertain: 0 },
  })
})
