/**
 * Puts each mistake that the rules of determinism name into a method, on three real servers under load. Each must end in a
 * refusal, in equal states, or in an alarm that the manual's procedure clears. The method is called, one member is killed and
 * started, and the method is called again. The mistakes are listed in `programs/mistakes.ts`, and any of them can be named.
 */
import { isNitroError } from '../../base/index.ts'
import type { Client } from '../../src/client/index.ts'
import { Cluster, ExpectedState, Load, chosenParts, expect, main } from './harness/index.ts'
import { mistakes, writePrograms } from './programs/mistakes.ts'
import type { Ending } from './programs/mistakes.ts'
import { Operator, members } from './programs/operator.ts'

const refusals: ReadonlySet<string> = new Set(['NonDeterministic', 'ProgramError', 'CallInterrupted'])
const stored = 'bytes that no method may change'

/** Resolves with the code of the call's error, or with `ok`. */
function call(client: Client, method: string): Promise<string> {
  return client.programs.call('mistakes', method, { z: 1, bytes: Uint8Array.of(1, 2), a: 2 }).then(
    () => 'ok',
    (error: unknown) => (isNitroError(error) ? error.code : Promise.reject(error)),
  )
}

/** Fails unless all members have equal keys, and all writes of the load. Resolves with what the method has stored. */
async function verify(cluster: Cluster, expected: ExpectedState, method: string): Promise<string | undefined> {
  const values = new Set<string | undefined>()
  for (const name of members) {
    const contents = await cluster.contents(name, 'linearizable')
    expect(!contents.has('mistake/late'), `${name} has a key that was written after its call`)
    expect(contents.get('mistake/stored') === stored, `${name} has a value that was changed in place`)
    values.add(contents.get(`mistake/${method}`))
    expected.verify(name, new Map([...contents].filter(([key]) => !key.startsWith('mistake/'))))
  }
  expect(values.size === 1, `the members have stored ${[...values].join(', ')}`)
  return [...values][0]
}

const { chosen } = chosenParts('programs', mistakes)
await main('programs', async ({ report, directory }) => {
  const args = ['--programs', writePrograms(directory), '--election-timeout-ms', '2000']
  const cluster = await Cluster.make({ directory, founders: members, args })
  const operator = new Operator(cluster, directory)
  try {
    for (const name of members) operator.start(name)
    await cluster.whole(members)
    const client = await cluster.client(members, 120_000)
    const writers = [await cluster.client(), await cluster.client()]

    const callUnderLoad = async (method: string, victim?: string): Promise<readonly [string, string | undefined]> => {
      await client.store.deleteRange({ all: true })
      await client.store.put('mistake/stored', stored)
      const load = new Load(writers, new ExpectedState())
      load.start(1)
      await load.progress(20)
      const code = await call(client, method)
      if (victim !== undefined) {
        await cluster.server(victim).kill()
        operator.start(victim)
      }
      await load.stop()
      await operator.restoreService()
      return [code, await verify(cluster, load.promises, method)]
    }

    for (const [method, [expected]] of chosen) {
      const hasPassed = await report.check(`${method}: ${expected}`, async () => {
        operator.blamed.clear()
        const leader = await cluster.whole(members)
        const follower = members.find((name) => name !== leader)
        const first = await callUnderLoad(method, follower)
        if (method === 'memory') {
          // The replay after a kill rebuilds the variable. A clean stop leaves nothing to replay.
          await cluster.server(leader).stop()
          operator.start(leader)
          await operator.restoreService()
        }
        const calls = [first, await callUnderLoad(method)]
        const blamed = [...operator.blamed].join()
        const holds: Record<Ending, boolean> = {
          alarm: blamed === `mistakes.${method}`,
          refusal: blamed === '' && calls.every(([code, value]) => refusals.has(code) && value === undefined),
          equal: blamed === '' && calls.every(([code, value]) => code === 'ok' && value !== undefined),
        }
        expect(holds[expected], `the calls gave ${JSON.stringify(calls)}, and alarms named ${blamed || 'no method'}`)
        return calls.map(([code]) => code).join(', ')
      })
      if (!hasPassed) await operator.restoreService()
    }
  } finally {
    await cluster.close()
  }
})
