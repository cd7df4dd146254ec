/** The page of the part `requests`. The test calls `visit` once for each client. */
import { connect } from 'nitrostate'
import { work } from './workload.ts'

export interface Visit {
  /** The URLs of all members. */
  readonly endpoints: readonly string[]
  /** The name of the member at which the client is to start. */
  readonly first: string
  readonly invite: string
  readonly prefix: string
  readonly rounds: number
}

/** Resolves with the wrong answers, or with the error of a request. */
async function visit({ endpoints, first, invite, prefix, rounds }: Visit): Promise<string[]> {
  // A client picks its first member at random.
  for (;;) {
    const timeouts = { timeoutMs: 60_000, connectTimeoutMs: 60_000 }
    await using client = await connect({ endpoints, device: 'receipts', invite, verify: true, ...timeouts })
    if ((await client.admin.status()).name === first) return await work(client.store, prefix, rounds)
  }
}

Object.assign(globalThis, {
  visit: (asked: Visit) => visit(asked).catch((error: unknown) => [String(error)]),
})
