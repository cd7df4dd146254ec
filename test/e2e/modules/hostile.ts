/**
 * Tests that a hostile WebAssembly module, called continuously, does not starve clients that put keys and call a
 * counter.
 */
import { setMaxListeners } from 'node:events'
import { isNitroError, messageOf } from '../../../base/index.ts'
import { hostileModule } from '../../../bench/budgets/limits.ts'
import type { Client } from '../../../src/client/index.ts'
import { counterModule, guestModule } from '../../support/wasm.ts'
import { expect, isBft, recordFigure } from '../harness/index.ts'
import type { ScenarioContext } from '../harness/index.ts'
import { founders, withCluster } from './setup.ts'
import { Counter, fullSpeed, retainedThroughput, rates, recordThroughput, times } from './regular-load.ts'
import type { AttackRates } from './regular-load.ts'

const growAll = '(drop (memory.grow (i32.const 255)))'
const puts = (bytes: number): string => `(local $i i32)
  (loop (i32.store (i32.const 0) (local.get $i))
    (call $put (i32.const 0) (i32.const 4) (i32.const 0) (i32.const ${bytes}) (i64.const 0))
    (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const 128))))`

/** For each method: its body, the result code of its calls, and that of its queries if it differs. */
const methods = {
  nothing: ['', 'ok'],
  spin: ['(loop (br 0))', 'OutOfFuel'],
  scatter: [
    `(local $at i32) ${growAll}
    (loop (local.set $at (i32.add (i32.mul (local.get $at) (i32.const 1664525)) (i32.const 1013904223)))
      (i32.store8 (i32.shr_u (local.get $at) (i32.const 8)) (i32.load8_u (i32.and (local.get $at) (i32.const 0xffffff))))
      (br 0))`,
    'OutOfFuel',
  ],
  recurse: ['(call $recurse)', 'TooDeep'],
  grow: ['(loop (drop (memory.grow (i32.const 1))) (br 0))', 'OutOfFuel'],
  fill: [`${growAll} (loop (memory.fill (i32.const 0) (i32.const 7) (i32.const 0x1000000)) (br 0))`, 'OutOfFuel'],
  trap: ['unreachable', 'Trap'],
  puts: [puts(16), 'ok', 'ReadOnly'],
  bulk: [puts(8000), 'ok', 'ReadOnly'],
} as const satisfies Record<string, readonly [string, string, string?]>
type Method = keyof typeof methods
const costly = (Object.keys(methods) as Method[]).filter((name) => name !== 'nothing')

const module = guestModule(
  Object.entries(methods)
    .map(([name, [body]]) => `(func $${name} (export "${name}") ${body})`)
    .join('\n'),
)

/**
 * One method, all methods at once, or cheap calls that lower the leader's cost estimate before a burst of costly ones.
 */
type Attack = Method | 'all' | 'burst'
const callersEach = 8

/** Callers on every member. */
class Attackers {
  /**
   * Calls and queries that ended with their method's expected code, and those that were still queued at their deadline.
   */
  ended = 0
  overloaded = 0
  readonly wrong = new Set<string>()
  private readonly clients: readonly Client[]

  constructor(clients: readonly Client[]) {
    this.clients = clients
  }

  /** Resolves after the signal, when no member has anything left to run. */
  async attack(attack: Attack, signal: AbortSignal): Promise<void> {
    setMaxListeners(0, signal)
    const caller = async (client: Client, first: number): Promise<void> => {
      for (let turn = first; !signal.aborted; turn++) {
        const method = attack === 'all' ? (costly[turn % costly.length] as Method) : (attack as Method)
        await this.ask(client, method, first % 4 === 3, signal)
      }
    }
    if (attack !== 'burst') await this.onAll(callersEach, caller)
    while (!signal.aborted) {
      await this.onAll(50, (client) => this.ask(client, 'nothing', false, signal))
      await this.onAll(100, (client) => this.ask(client, 'scatter', false, signal))
    }
    await this.onAll(2, (client, at) => this.ask(client, 'nothing', at === 1))
  }

  async onAll(count: number, work: (client: Client, at: number) => Promise<void>): Promise<void> {
    await Promise.all(this.clients.flatMap((client) => times(count, (at) => work(client, at))))
  }

  async ask({ programs }: Client, method: Method, isQuery: boolean, signal?: AbortSignal): Promise<void> {
    const [, ofCall, ofQuery = ofCall] = methods[method]
    const code = await programs[isQuery ? 'query' : 'call']('hostile', method, null, { signal }).then(
      () => 'ok',
      codeOf,
    )
    if (signal?.aborted === true) return
    if (code === 'Overloaded') this.overloaded++
    else if (code === (isQuery ? ofQuery : ofCall)) this.ended++
    else this.wrong.add(`${isQuery ? 'query' : 'call'} ${method}: ${code}`)
  }
}

function codeOf(error: unknown): string {
  if (!isNitroError(error)) return messageOf(error)
  return String(error.details[error.code === 'ProgramError' ? 'code' : 'last'] ?? error.code)
}

/** The machine's other load varies, so periods with and without an attack alternate. */
export function hostile({ report, directory }: ScenarioContext, isShort: boolean): Promise<void> {
  report.section('a hostile module')
  return withCluster({ directory }, async (cluster) => {
    await cluster.startWhole(founders)
    const others = await cluster.client()
    await Promise.all([
      others.admin.deployProgram('hostile', module),
      others.admin.deployProgram('counter', counterModule()),
    ])
    const attackers = new Attackers(await Promise.all(founders.map((name) => cluster.only(name))))
    const termBefore = await cluster.term()
    await report.check('each method ends with its code, called and queried', async () => {
      for (const method of costly) for (const isQuery of [false, true]) await attackers.ask(others, method, isQuery)
      expect(attackers.ended === 2 * costly.length, [...attackers.wrong].join('\n'))
    })
    await fullSpeed(report, cluster, others)
    const counter = new Counter(others)
    const kinds: readonly Attack[] = isShort ? ['all', 'burst', 'all', 'all'] : [...costly, 'all', 'burst']
    await report.check('the puts of others go on, by turns with and without an attack', async () => {
      const stretches = await alternating(others, attackers, kinds, 2000)
      for (const [at, kind] of kinds.entries())
        report.note(`${kind.padEnd(8)} ${retainedThroughput(stretches.slice(at, at + 1)).told}`)
      return recordThroughput(stretches)
    })
    if (!isShort) {
      await report.check('and while all methods are called without pause for a minute', async () =>
        recordThroughput(await alternating(others, attackers, ['all'], 60_000)),
      )
    }
    await report.check('another deployed program has kept answering', () => counter.stop())
    await report.check('each call has ended with its code, or had no turn before its deadline', () => {
      expect(attackers.wrong.size === 0, [...attackers.wrong].join('\n'))
      return `${attackers.ended} and ${attackers.overloaded}`
    })
    await report.check('all have one state', () => cluster.hashesAgree(founders))
    // BFT has no elections.
    if (!isBft())
      report.note(`the term has risen ${recordFigure(hostileModule.elections, (await cluster.term()) - termBefore)}`)
  })
}

/** Runs each attack between two calm periods. */
async function alternating(
  others: Client,
  attackers: Attackers,
  kinds: readonly Attack[],
  ms: number,
): Promise<AttackRates[]> {
  const stretches: AttackRates[] = []
  const calmMs = Math.min(ms / 2, 5000)
  let before = await rates(others, calmMs)
  for (const kind of kinds) {
    const over = new AbortController()
    const attack = attackers.attack(kind, over.signal)
    const during = await rates(others, ms).finally(() => over.abort())
    await attack
    const after = await rates(others, calmMs)
    stretches.push({ before, during, after })
    before = after
  }
  return stretches
}
