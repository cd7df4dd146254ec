/**
 * Compares a small call between two processes, made with our services and with other RPC libraries:
 *
 *   npm run bench -- peers [--rounds <n>] [--only <a,b>] [--seconds <n>]
 *
 * The peers are nitrostate, moleculer, grpc-js, connect and http; `--only` selects some of them. Each call sends a name
 * of 100 letters and gets it back. Each peer has a server process and a caller process on 127.0.0.1. All stay running
 * and are loaded one peer at a time, in reverse order every other round. Figures are medians of the rounds, and ratios
 * are quotients of those medians.
 */
import { cpus } from 'node:os'
import { coreCount, loadPerCore } from './cluster/proc.ts'
import { significant } from './harness/markdown.ts'
import { scriptArgs } from './harness/usage.ts'
import { peerNames, setups } from './service/names.ts'
import type { PeerName } from './service/names.ts'
import { Pair } from './service/pair.ts'
import type { Outcome } from './service/pair.ts'
import { goalTable, peerTable } from './service/report.ts'

const loads = [100, 1]
/** Enough for most of the JIT compilation. */
const warmupMs = 2_000

const { values } = scriptArgs('bench/peers.ts', {
  options: {
    rounds: { type: 'string', default: '5' },
    only: { type: 'string', default: peerNames.join(',') },
    seconds: { type: 'string', default: '1' },
  },
})
const wanted = values.only.split(',')
const unknown = wanted.filter((name) => !peerNames.some((one) => one === name))
const [rounds, ms] = [Number(values.rounds), Number(values.seconds) * 1000]
if (unknown.length > 0 || !(rounds >= 1) || !(ms > 0)) {
  process.stderr.write(`usage: npm run bench -- peers [--rounds <n>] [--only <a,b>]; peers: ${peerNames.join(', ')}\n`)
  process.exit(2)
}

print(
  `Node ${process.version}, ${cpus()[0]?.model ?? 'unknown processor'}, ${coreCount()} cores; ` +
    `${significant(loadPerCore())} runnable processes per core before; medians of ${rounds} rounds`,
)
const pairs: Pair[] = []
process.once('exit', () => pairs.forEach((pair) => pair.stop()))
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1))

for (const name of peerNames.filter((one) => wanted.includes(one))) {
  print(`- ${name}: ${setups[name]}`)
  const pair = await Pair.start(name)
  pairs.push(pair)
  await pair.load(loads[0] ?? 1, warmupMs)
}

const measured = new Map<number, Map<PeerName, Outcome[]>>()
for (const callers of loads) {
  const byPeer = new Map<PeerName, Outcome[]>(pairs.map(({ name }) => [name, []]))
  for (let round = 0; round < rounds; round++) {
    process.stderr.write(`${callers} callers, round ${round + 1}\n`)
    for (const pair of round % 2 === 0 ? pairs : pairs.toReversed()) {
      byPeer.get(pair.name)?.push(await pair.load(callers, ms))
    }
  }
  measured.set(callers, byPeer)
  print(`\n${peerTable(callers, byPeer)}`)
}
if (wanted.length > 1 && wanted.includes('nitrostate')) print(`\n${goalTable(measured)}`)
process.exit(0)

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
