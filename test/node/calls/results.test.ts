/** Records what each control call answers and audits, for each kind of caller and each way to make the call. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { CallsWorld, addUsers, methodSamples, outcomeOf, protocolSamples } from './samples.ts'

const mistakes: [string, object][] = [
  ['unknown', {}],
  ['auth.unknown', {}],
  ['trust.unknown', {}],
  ['constructor', {}],
  ['removeMember', ['']],
  ['skipCall', [-1, 0]],
  ['snapshot', [{ secretFor: [1] }]],
  ['auth.roleAdd', [1]],
  ['auth.allows', ['ada', 'all', 'a']],
  ['trust.devices', [1]],
  ['trust.revoke', ['nobody']],
]
const samples = [...mistakes, ...Object.entries({ ...protocolSamples, ...methodSamples })]

class Transcript {
  /** For each sample, the callers by their outcome. */
  outcomes = samples.map(() => new Map())
  acts = []
  isLeftOut = (_name, _caller) => false
  log = ({ act, object }) => void (act && this.acts.push(`audited as "${`${act} ${object}`.trim()}"`))
  logger = { ...silentLogger, info: this.log, warn: this.log }

  async record(caller, target) {
    for (const [at, [name, given]] of samples.entries()) {
      if (this.isLeftOut(name, caller)) continue
      this.acts = []
      const outcome = await outcomeOf(target, name, given)
      if (outcome === undefined) continue
      const line = [outcome, ...this.acts].join('; ')
      this.outcomes[at].set(line, [...(this.outcomes[at].get(line) ?? []), caller])
    }
  }

  async recordNode(node) {
    for (const user of ['', 'ada', 'root', 'owner']) {
      await node.auth.enable()
      const { authRevision } = await node.auth.status()
      await this.record(user || 'anonymous', user === 'owner' ? node : node.as({ user, authRevision }))
    }
  }

  get text() {
    const linesOf = (outcomes, at) =>
      [...outcomes].map(([line, callers]) => `${samples[at][0]} (${callers.join(', ')}) ${line}\n`)
    return this.outcomes.flatMap(linesOf).join('')
  }
}

test('the calls of clients have the recorded results', async () => {
  const transcript = new Transcript()
  using world = new CallsWorld()
  await using node = await world.node({ logger: transcript.logger })
  await node.auth.enable()
  for (const user of ['', 'ada', 'root']) {
    const login = user === '' ? {} : { user, password: 'secret' }
    await using client = await connect({ endpoints: ['a:1'], ports: world.clientPorts, ...login })
    await transcript.record(user || 'anonymous', client)
  }
  await expect(transcript.text).toMatchFileSnapshot('results-client.txt')
})

test('the calls of a node and of node.as have the recorded results', async () => {
  const transcript = new Transcript()
  using world = new CallsWorld()
  await using node = await world.node({ logger: transcript.logger })
  await transcript.recordNode(node)
  await expect(transcript.text).toMatchFileSnapshot('results-node.txt')
})

test('the calls of a node in a thread have the same results', async () => {
  const transcript = new Transcript()
  await using node = await openNode({ name: 'a', thread: true, logger: transcript.logger })
  await addUsers(node)
  // A thread cannot be given the simulated port, and a real key of draws takes seconds to make.
  transcript.isLeftOut = (name, caller) => name === 'newDrawKey' && ['root', 'owner'].includes(caller)
  await transcript.recordNode(node)
  const recorded = readFileSync(new URL('results-node.txt', import.meta.url), 'utf8')
  expect(transcript.text).toBe(recorded.replaceAll(/^newDrawKey \((?:root|owner)\).*\n/gm, ''))
})
