/** The requests with which the cases see whether a cluster serves, and whether it has kept its data. */
import { join } from 'node:path'
import { messageOf } from '../../../base/index.ts'
import { enter } from '../../../src/client/index.ts'
import { decodeInvite, nodeCertificates, writeIdentityFile } from '../../../src/identity/index.ts'
import { type Client, connect } from '../../../src/index.ts'
import { ExpectedState, expect, sleep } from '../harness/index.ts'
import type { Fleet } from './fleet.ts'
import type { Replica } from './replica.ts'

export async function writeMarker(replica: Replica): Promise<void> {
  await replica.asOwner((client) => client.store.put('marker', 'kept'))
}

export async function hasMarker(client: Client): Promise<boolean> {
  return (await client.store.get('marker'))?.text() === 'kept'
}

export async function expectMarker({ replicas }: Fleet): Promise<void> {
  for (const replica of replicas) expect(await replica.asOwner(hasMarker), `${replica.host} lacks the data`)
}

/** Takes and releases a lock, and returns its fencing token. */
export async function nextToken(client: Client, timeoutMs = 10_000): Promise<number> {
  const lock = await client.sync.lock('job', { timeoutMs, waitMs: timeoutMs })
  await lock.unlock()
  return lock.token
}

/** Invites a user, and returns the path of the identity file. */
export async function identityFor(fleet: Fleet, user: string): Promise<string> {
  const { invite } = await fleet.replicas[0].asOwner((client) => client.trust.invite({ user, role: 'root' }))
  const path = join(fleet.directory, `${user}.json`)
  await writeIdentityFile(path, await enter(decodeInvite(invite), nodeCertificates))
  return path
}

/** Runs `change` while a client writes. Fails if a request of the client or of an application fails, or a write is lost. */
export async function underLoad(fleet: Fleet, change: () => Promise<void>): Promise<string> {
  const client = await connect({ identity: await identityFor(fleet, 'writer') })
  const expected = new ExpectedState()
  const failures: string[] = []
  const stopping = new AbortController()
  const write = async (): Promise<void> => {
    for (let round = 0; !stopping.signal.aborted; round++) {
      await expected
        .put(client, `load/${round}`, String(round))
        .catch((error: unknown) => failures.push(`${new Date().toISOString()} ${messageOf(error)}`))
      await sleep(25)
    }
  }
  const writing = write()
  try {
    await change()
  } finally {
    stopping.abort()
    await writing
    await client.close()
  }
  failures.push(...fleet.linesWith('a request of the application failed'))
  expect(failures.length === 0, `${failures.length} requests failed:\n${failures.slice(0, 5).join('\n')}`)
  for (const replica of fleet.replicas) {
    const found = new Map<string, string>()
    await replica.asOwner(async ({ store }) => {
      for await (const entry of store.entries({ prefix: 'load/' })) found.set(entry.keyText(), entry.text())
    })
    expected.verify(replica.host, found)
  }
  return `${expected.written.size} writes`
}
