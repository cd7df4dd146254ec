/** Takes the tour on a cluster under virtual time, so that two runs give the same answers and state hashes. */
import { expect } from 'vitest'
import { anonymous } from '../../../execution/index.ts'
import { connect } from '../../../src/client/index.ts'
import { verification } from '../../../src/client/verify/node.ts'
import * as documents from '../../../src/documents/index.ts'
import { preloadDocuments } from '../../../src/store/index.ts'
import { runFoldTask } from '../../../src/documents/fold-task.ts'
import { inlineFolding } from '../../../src/node/index.ts'
import { simulatedCertificates } from '../../../src/testing/ports/certificates.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { keyFor } from '../../support/signers.ts'
import { CallsWorld } from '../calls/samples.ts'
import { Application } from './application.ts'
import programs from './programs.ts'
import { logins, tour } from './tour.ts'

// These load on demand, and virtual time would run away meanwhile.
preloadDocuments(documents)
await import('../../../src/store/updates.ts')

async function run(app: Application, consensus: string, through: string): Promise<Application> {
  using world = new CallsWorld()
  world.certificates = simulatedCertificates(seededRandom(1))
  world.folding = inlineFolding(world.time, () => runFoldTask)
  const names = consensus === 'bft' ? ['n1', 'n2', 'n3', 'n4'] : ['n1', 'n2', 'n3']
  // Certificates begin an hour in the past.
  const clock = { monotonicMs: () => world.time.monotonicMs(), wallMs: () => world.time.wallMs() + 86_400_000 }
  for (const name of names) world.clocks.set(name, clock)
  const logger = { debug: app.drop, info: app.drop, warn: app.drop, error: app.drop }
  const nodes = await Promise.all(
    names.map((name) => {
      const peers = Object.fromEntries(names.map((one) => [one, `${one}:1`]))
      const data = { peers, limits: { rangeRecords: 5_000 }, initialSettings: { quotaBytes: 1 << 30 } }
      const opening = world.open(name, { consensus, programs, logger, ...data })
      app.drop(data)
      return opening
    }),
  )
  await Promise.all(nodes.map((node) => node.ready()))
  await world.pass(1_000)
  const node = nodes.find((one) => (one.status().role === 'leader') === (through !== 'a follower')) ?? nodes[0]
  const client = (options) =>
    connect({
      endpoints: names.map((name) => `${name}:1`),
      programs,
      logger,
      ports: { ...world.clientPorts, clock, verification },
      ...options,
    })
  const hosts = {
    'node.as': () => node.as(anonymous),
    'a client': client,
    'a client with agree': () => client({ agree: true }),
    'a client with verify': async () =>
      client({ verify: { signer: await keyFor(node, 'eve'), onReceipt: (...given) => app.drop(given) } }),
  }
  const host = (await hosts[through]?.()) ?? node
  // Such a client compiles modules and hashes passwords itself, which takes real time.
  const skipped = through === 'a client with verify' ? ['modules', 'auth.userChangePassword'] : []
  try {
    for (const part of [...Object.values(tour), ...(host === node ? [logins] : [])]) {
      if (skipped.includes(part.name)) continue
      await part(app, host, skipped)
      await world.until(() => new Set(nodes.map((one) => one.status().appliedIndex)).size === 1)
      const hashes = new Set(nodes.map((one) => one.status().stateHash))
      expect(hashes.size, `the members' hashes after ${part.name}`).toBe(1)
      app.take(`hash after ${part.name}`, [...hashes])
    }
    return app
  } finally {
    await Promise.all([host, ...nodes].map((one) => one.close?.()))
  }
}

/** Returns the methods that were called. */
export async function expectNoDifference(consensus: string, through: string): Promise<Set<string>> {
  const careful = await run(new Application(false), consensus, through)
  const careless = await run(new Application(true), consensus, through)
  expect(careless.answers).toEqual(careful.answers)
  return careless.called
}
