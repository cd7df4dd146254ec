/**
 * Two of three machines are destroyed under load, again and again. Each time the cluster is recovered from the survivor,
 * and grows back to three members.
 */
import { createHash } from 'node:crypto'
import { readFileSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { Cluster, expect, nitrostate, within } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

const names = ['n1', 'n2', 'n3']
const writers = 24

/** Every file below a directory, with its content and the time of its last change. */
export function digestOf(directory: string): string {
  const hash = createHash('sha256')
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' }).toSorted()) {
    const stats = statSync(join(directory, name))
    hash.update(`${name} ${stats.mtimeMs}`).update(stats.isFile() ? readFileSync(join(directory, name)) : '')
  }
  return hash.digest('hex')
}

/** The keys of a round that the files of a log hold. It reads their bytes, so that it shares no code with the recovery. */
function keysInLog(dataDir: string, round: number): Set<string> {
  const folder = join(dataDir, 'log')
  const key = new RegExp(String.raw`round-${round}/\d+/\d+;`, 'g')
  return new Set(readdirSync(folder).flatMap((name) => readFileSync(join(folder, name), 'latin1').match(key) ?? []))
}

/**
 * Writes until a request fails, and notes the revision of each acknowledged key. Resolves at the moment of an answer, which
 * is before the followers know that its entry is committed.
 */
function startLoad(client: Client, round: number, acknowledged: Map<string, number>): Promise<void> {
  let reached = (): void => undefined
  const write = async (writer: number): Promise<never> => {
    for (let at = 0; ; at++) {
      const key = `round-${round}/${writer}/${at};`
      acknowledged.set(key, (await client.store.put(key, 'value')).revision)
      if (acknowledged.size > 500 + 37 * round) reached()
    }
  }
  for (let writer = 0; writer < writers; writer++) write(writer).catch(() => undefined)
  return new Promise((resolve) => (reached = resolve))
}

async function tokenOf({ sync }: Client): Promise<number> {
  return sync.withLock(`lock-${performance.now()}`, (lock) => lock.token)
}

async function grow(cluster: Cluster): Promise<string> {
  await cluster.startWhole(['n1'])
  for (const name of ['n2', 'n3']) cluster.start(name, { join: ['n1'] })
  for (const name of ['n2', 'n3']) await cluster.voter(name, ['n1'])
  return cluster.whole(names)
}

export async function survivors(report: Report, directory: string, isShort: boolean): Promise<void> {
  report.section('two of three machines are destroyed under load')
  const make = (round: number): Promise<Cluster> =>
    Cluster.make({ directory: join(directory, `round-${round}`), founders: ['n1'], others: ['n2', 'n3'] })
  const kept = new Map<string, number>()
  let cluster = await make(0)
  let leader = await grow(cluster)
  let roundsBeyondCommit = 0
  try {
    for (let round = 1; round <= (isShort ? 2 : 20); round++) {
      const survivor = round % 4 === 0 ? leader : (names.filter((name) => name !== leader)[round % 2] as string)
      const role = survivor === leader ? 'the leader' : 'a follower'
      await report.check(`round ${round}: all that the log of ${role} held is recovered`, async () => {
        const old = cluster
        const client = await old.client()
        const token = await tokenOf(client)
        const acknowledged = new Map<string, number>()
        await within(60_000, 'the load runs', startLoad(client, round, acknowledged))
        const lost = names.filter((name) => name !== survivor)
        await Promise.all(lost.map((name) => old.server(name).kill()))
        for (const name of lost) old.wipe(name)
        await (round % 3 === 0 ? old.server(survivor).stop() : old.server(survivor).kill())
        await old.close()

        const left = old.at(survivor).dataDir
        const before = digestOf(left)
        const held = keysInLog(left, round)
        cluster = await make(round)
        const { address, dataDir } = cluster.at('n1')
        const member = ['--data-dir', dataDir, '--name', 'n1', '--listen', address]
        const { code, out, err } = await nitrostate(['member', 'recover', left, ...member, '-o', 'json'])
        expect(code === 0, `member recover ends with ${code}: ${err}`)
        expect(digestOf(left) === before, 'the directory of the survivor has changed')
        const [{ index, commit }] = JSON.parse(out)
        if (index > commit) roundsBeyondCommit++
        leader = await grow(cluster)

        const recovered = await cluster.client()
        const found = new Map<string, number>()
        for await (const entry of recovered.store.entries({ prefix: 'round-' }))
          found.set(entry.keyText(), entry.modRevision)
        for (const [key, revision] of acknowledged) if (held.has(key)) kept.set(key, revision)
        const missing = [...kept].filter(([key, revision]) => found.get(key) !== revision)
        expect(held.size > 0 && missing.length === 0, `of ${held.size} keys in the log, missing: ${missing.join(' ')}`)
        const next = await tokenOf(recovered)
        expect(next > Math.max(token, ...acknowledged.values()), `the token ${next} follows ${token}`)
        const onlyLost = [...acknowledged.keys()].filter((key) => !held.has(key)).length
        return `${acknowledged.size} acknowledged, ${onlyLost} only on the lost machines, ${index - commit} entries beyond the commit index`
      })
    }
    if (!isShort)
      await report.check('some logs went beyond their commit index', () => {
        expect(roundsBeyondCommit > 0, 'no round has tested that')
        return `${roundsBeyondCommit} rounds`
      })
  } finally {
    await cluster.close()
  }
}
