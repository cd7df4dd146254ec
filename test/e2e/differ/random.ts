/** Compares sequences of random requests. A failing sequence is shrunk to a shorter one. */
import * as fc from 'fast-check'
import { messageOf } from '../../../base/index.ts'
import { CheckFailed, expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { isKnown } from './known.ts'
import { Pair } from './pair.ts'
import { request } from './requests.ts'
import type { Request } from './requests.ts'
import { requestOfUser } from './users.ts'

/** A sequence with users takes seconds, so shrinking to the end could outlast the scenario and hide the difference. */
const shrinksMax = 40

function withFewShrinks<T>(check: (value: T) => Promise<void>): (value: T) => Promise<void> {
  let left = Infinity
  return async (value) => {
    fc.pre(left-- > 0)
    await check(value).catch((error: unknown) => {
      left = Math.min(left, shrinksMax)
      throw error
    })
  }
}

export async function compareRandom(report: Report, directory: string, { numRuns, seed, hasUsers }) {
  const pair = await Pair.start(directory)
  let asked = 0
  /** Fails at the first request whose responses differ. */
  const compare = async (requests: readonly Request[]): Promise<void> => {
    if (hasUsers) await Promise.all(pair.clients.map((client) => client.resetUsers()))
    const began = await pair.begin()
    for (const [at, one] of requests.entries()) {
      asked++
      const difference = await pair.ask(one, began)
      if (difference === undefined) continue
      expect(
        isKnown(one, difference, requests.slice(0, at)),
        () => `request ${at + 1} of a run that began at ${began}\netcd: ${difference.etcd}\nours: ${difference.ours}`,
      )
      // If only one server has made a change, the two differ from here on.
      const isRead = /(\/Range|Get|List|Status|Watch|KeepAlive|TimeToLive|Leases)$/.test(one.path)
      if (!isRead && difference.etcd.startsWith('{') !== difference.ours.startsWith('{')) return
    }
    const difference = await pair.compareEvents()
    expect(
      difference === undefined,
      () => `events of a run that began at ${began}\netcd: ${difference?.etcd}\nours: ${difference?.ours}`,
    )
  }
  await report.check('every answer and every event is that of etcd', async () => {
    const requests = fc.array(hasUsers ? requestOfUser : request, {
      minLength: 1,
      maxLength: hasUsers ? 50 : 25,
      size: 'max',
    })
    try {
      await fc.assert(fc.property(requests, withFewShrinks(compare)), { numRuns, seed })
    } catch (error) {
      throw new CheckFailed(`${messageOf(error)}\n${error instanceof Error ? messageOf(error.cause) : ''}`)
    }
    return `${asked} requests, seed ${seed}`
  })
  await pair.close()
}
