/** Runs the conformance suites for broadcasts and streams on a broker in memory. */
import { testBroadcasts, testStreams } from '../../../src/platform/service/conformance/index.ts'
import { MemoryBroker } from './memory-broker.ts'

export type Breaking<Adapter> = (sound: Adapter, broker: MemoryBroker) => Partial<Adapter>

/** The tests of a suite by name, each with a broker of its own. */
export function suiteOf(kind: 'streams' | 'broadcasts', breaking: Breaking<never> = () => ({}) as never) {
  const tests = new Map<string, () => Promise<void>>()
  let broker: MemoryBroker
  const adapter = () => {
    const sound = broker[kind]()
    return { ...sound, ...(breaking(sound as never, broker) as object) }
  }
  const declare = (name, run) => tests.set(name, () => (broker = new MemoryBroker()).time.until(run()))
  ;(kind === 'streams' ? testStreams : testBroadcasts)(declare, () => ({ adapter, time: broker.time }) as never)
  return tests
}
