/**
 * Members act on their state outside the machine too: they compile modules, fold documents, deal keys and read
 * certificates. So the hostile commands also go through a whole cluster, from a member that skips its own checks.
 */
import { expect, onTestFinished, test, vi } from 'vitest'
import { isNitroError } from '../../base/index.ts'
import { runFoldTask } from '../../src/documents/fold-task.ts'
import { inThreadSharing } from '../../src/draws/in-thread.ts'
import { inlineFolding } from '../../src/node/index.ts'
import { Pacer } from '../../src/replica/simplex/pacer.ts'
import { SeededRandom } from '../../src/testing/runtime/random.ts'
import { HostileCommands, seeds } from '../execution/hostile/commands.ts'
import { BftWorld, encrypted } from './trust/bft-world.ts'

/** Queues a command unless the voters would drop its batch. Resolves when it has been applied. */
function send({ check, proposals }, command): Promise<unknown> {
  try {
    check(command)
  } catch (error) {
    if (isNitroError(error)) return Promise.resolve()
    throw error
  }
  return new Promise((resolve) => proposals.submit(command, { completed: resolve, failed: resolve }, 0))
}

test.each(seeds(2))('seed %i: honest members go on, can start again, and can save a backup', async (seed) => {
  const ticks = vi.spyOn(Pacer.prototype, 'tick')
  onTestFinished(() => ticks.mockRestore())
  await using world = new BftWorld()
  world.folding = inlineFolding(world.time, () => runFoldTask)
  world.sharing = inThreadSharing
  const [a, b, c] = await world.found(seed % 2 === 0 ? encrypted : {})
  const liar = ticks.mock.contexts.map(({ options }) => options).find(({ data }) => data.raftId === 4)
  await world.until(() => liar.memberStatus.machine.makers.areRequired)
  const halted = Promise.race([a, b, c].map(({ stopped }) => stopped))
  const hostile = new HostileCommands(new SeededRandom(seed))
  for (let round = 0; round < 60; round++) {
    const commands = Array.from({ length: 20 }, () => hostile.next(liar.memberStatus.machine, 4).command)
    const applied = Promise.all(commands.map((command) => send(liar, command))).then(() => undefined)
    expect(await Promise.race([halted, applied])).toBeUndefined()
  }
  expect(await Promise.race([halted, world.pass(5_000)])).toBeUndefined()
  for await (const chunk of a.admin.snapshot()) expect(chunk.length).toBeGreaterThan(0)
  for (const node of [a, b, await world.restart(c)]) await node.store.delete('a')
})
