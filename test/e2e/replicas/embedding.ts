/** The cases that only an application with `openNode` has: workers of `node:cluster`, and a node in a worker thread. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ServerProcess, expect, freePorts, root, until } from '../harness/index.ts'
import type { Case, Fleet } from './fleet.ts'

interface LedgerLine {
  readonly event: string
  readonly pid: number
  readonly token: number
}

export const workers: Case = async (report, { directory, secret }) => {
  const ledger = join(directory, 'ledger')
  const discover = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  const options = { discover, joinSecret: secret, dataDir: join(directory, 'data') }
  const primary = new ServerProcess({
    main: join(root, 'test/e2e/replicas/workers.mjs'),
    words: [],
    args: [join(root, 'dist/src/index.js'), JSON.stringify(options), ledger],
    logPath: join(directory, 'workers.log'),
  })
  const turnsOf = (count: number): Promise<LedgerLine[]> => {
    const look = (): LedgerLine[] | false => {
      const lines = readLedger(ledger)
      const pids = [...new Set(lines.map(({ pid }) => pid))]
      return (
        pids.length === count && pids.every((pid) => lines.filter((line) => line.pid === pid).length >= 60) && lines
      )
    }
    return until(`${count} workers have had 30 turns each`, look, { why: () => primary.tail() })
  }
  await report.check('three workers never hold one lock together, also when one is killed and replaced', async () => {
    const [{ pid: killed }] = await turnsOf(3)
    process.kill(killed, 'SIGKILL')
    const lines = await turnsOf(4)
    const death = lines.findLastIndex(({ pid }) => pid === killed)
    for (const [at, line] of lines.slice(1).entries()) {
      const before = lines[at]
      const isFree = before.event === 'leave' || at === death
      const fits = isFree ? line.token > before.token : line.pid === before.pid
      expect(fits && line.event === (isFree ? 'enter' : 'leave'), `line ${at + 2} of ${ledger} is out of turn`)
    }
    return `${lines.filter(({ event }) => event === 'enter').length} turns`
  })
  await primary.kill()
}

function readLedger(path: string): LedgerLine[] {
  const lines = readFileSync(path, 'utf8').matchAll(/(\w+) (\d+) (\d+)\n/g)
  return Array.from(lines, ([, event, pid, token]) => ({ event, pid: Number(pid), token: Number(token) }))
}

export const thread: Case = async (report, fleet) => {
  await report.check(
    "with thread: true, blocking the leader's application for five seconds changes no term",
    async () => {
      const terms = await termsWhileBlocked(fleet, true)
      expect(terms === 0, `the term rose by ${terms}`)
    },
  )
  await fleet.clear()
  await report.check('without it, the same block causes an election', async () => {
    expect((await termsWhileBlocked(fleet, false)) > 0, 'the term is the same')
  })
}

async function termsWhileBlocked(fleet: Fleet, isThreaded: boolean): Promise<number> {
  const replicas = fleet.add(3)
  const discover = replicas.map(({ address }) => address).join(',')
  for (const replica of replicas) {
    replica.options = { discover, joinSecret: fleet.secret, thread: isThreaded }
    replica.start()
  }
  const { leader } = await fleet.settled()
  const before = await leader.status()
  process.kill(leader.process.pid, 'SIGUSR2')
  await leader.process.wrote(/no longer blocked/)
  const after = await (await fleet.settled()).leader.status()
  return after.term - before.term
}
