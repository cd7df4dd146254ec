/** A member fills its batches with expensive reads, while clients of the honest members write and keep a session. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { ByteWriter, hex, utf8 } from '../../../base/index.ts'
import { encodeCommand, encodeTxnArgs } from '../../../execution/index.ts'
import { makeOperatorKey } from '../../../src/identity/index.ts'
import { Cluster, expect, expectRefusal, nitrostate, patchedBuild, until } from '../harness/index.ts'
import type { Patch, Report } from '../harness/index.ts'
import { metric } from '../modules/setup.ts'
import { CrashInjector } from './crashes.ts'

const honest = ['n1', 'n2', 'n3']
const keys = 4_000
const floodMs = 8_000

/** Each command sorts all keys a hundred times, so without fuel each batch would take the members many seconds. */
function flood(): Patch {
  const request = { start: utf8('many/'), end: utf8('many0'), sort: 'mod', limit: 1 } as const
  const success = Array.from({ length: 100 }, () => ({ kind: 'range', request }) as const)
  const command = new ByteWriter()
  encodeCommand(command, {
    program: 'kv',
    method: 'txn',
    args: encodeTxnArgs({ conditions: [], success, failure: [] }),
  })
  return {
    file: 'src/replica/simplex/pacer.ts',
    find: 'this.maySearch = true',
    replace: `this.affordable = () => Infinity;
        this.flood ??= [Uint8Array.from(Buffer.from('${hex(command.view())}', 'hex')), { completed() {}, failed() {} }];
        while (this.options.proposals.queued < 1000) this.options.proposals.submit(...this.flood, 0);`,
  }
}

export async function floods(report: Report, directory: string): Promise<void> {
  report.section('one of four floods the log with expensive reads')
  mkdirSync(directory)
  const [operatorKey, otherKey] = [join(directory, 'operator.key'), join(directory, 'other.key')]
  const [{ publicKey }] = await Promise.all([makeOperatorKey(operatorKey), makeOperatorKey(otherKey)])
  const founders = [...honest, 'n4']
  const cluster = await Cluster.make({ directory, founders, args: ['--consensus', 'bft', '--operator', publicKey] })
  const fuel = (...words: string[]) => nitrostate(['member', 'fuel', ...words, '--endpoints', cluster.at('n1').address])
  const refusalsOf = (name: string) => metric(cluster, name, 'nitrostate_bft_fuel_refusals_total')
  try {
    const members = new CrashInjector(cluster, honest, 'n4')
    await members.start(founders)
    const client = await cluster.only('n1')
    await until('members pay fuel', async () => (await client.admin.fuel()).limitsAll)
    await Promise.all(Array.from({ length: keys }, (_, at) => client.store.put(`many/${(at * 7919) % keys}`, '')))
    const session = await client.session({ ttlMs: 6_000 })
    await members.change(await patchedBuild(join(directory, 'build'), [flood()]))
    await until('the flood has begun', async () => (await refusalsOf('n4')) > 0)
    await report.check('honest clients go on, and keep their session', async () => {
      const times = (await Promise.all(honest.map((name) => timePuts(cluster, name)))).flat()
      expect(!session.signal.aborted, 'the session has ended')
      return `${times.length} puts in ${floodMs / 1000} s, the slowest in ${Math.round(Math.max(...times))} ms`
    })
    await report.check('only its own commands are refused, and "member fuel" shows who has run out', async () => {
      for (const name of honest) expect((await refusalsOf(name)) === 0, `commands of ${name} were refused`)
      await until('n4 has no fuel', async () => /^n4 +250M +0 ?%$/m.test((await fuel()).out))
      return `${await refusalsOf('n4')} commands`
    })
    await report.check('the operator can lower the rate meanwhile, and nobody else', async () => {
      await expectRefusal(fuel('unlimited'), 'InvalidArgument', /--operator-key/)
      await expectRefusal(fuel('unlimited', '--operator-key', otherKey), 'PermissionDenied', /operator's key/)
      const { err, out } = await fuel('50M', '--operator-key', operatorKey)
      expect(/^n1 +50M /m.test(out), out + err)
    })
    await session.close()
    await members.change(undefined)
    await report.check('the honest members have equal states', () => cluster.hashesAgree(honest))
  } finally {
    await cluster.close()
  }
}

/** Writes through one member, and returns how long each put took. */
async function timePuts(cluster: Cluster, name: string): Promise<number[]> {
  const { store } = await cluster.only(name)
  const times: number[] = []
  for (const endMs = performance.now() + floodMs; performance.now() < endMs || times.length < 10;) {
    const startMs = performance.now()
    await store.put(name, 'goes on')
    times.push(performance.now() - startMs)
  }
  return times
}
