/** The conformance suite for adapters of service discovery. */
import assert from 'node:assert/strict'
import { OptionRules } from '../../../../base/index.ts'
import { wrongOption } from '../../../messages/codec.ts'
import type { Instance } from '../discovery/discovery.ts'
import { ttlMs } from '../discovery/registry/lease-keeper.ts'
import { DiscoveryTrial, addressesOf, exampleAt } from './discovery-trial.ts'
import type { DiscoveryFixture } from './discovery-trial.ts'
import type { TestFunction } from './test-function.ts'

/** Options of {@link testDiscovery}, which say what the adapter and its fixture can do. */
export interface DiscoverySuiteOptions {
  /**
   * Who maintains the lists: apps that register (the default), or the fixture's `publish`, as Kubernetes would. A
   * `fixed` list is published before the adapter is opened, and does not change.
   */
  readonly lists?: 'registered' | 'published' | 'fixed' | undefined
  /** Whether the fixture has `stop` and `start`. Default false. */
  readonly outages?: boolean | undefined
}

const suiteRules = new OptionRules<DiscoverySuiteOptions>({ lists: 'string', outages: 'boolean' }, { strict: true })

type Cases = Readonly<Record<string, (trial: DiscoveryTrial) => Promise<void>>>

/** Addresses for documentation (RFC 5737). The suite never connects to them. */
const [one, two, three] = ['192.0.2.1:7000', '192.0.2.2:7000', '192.0.2.3:7000']
/** How long to wait for something that must not happen. */
const quietMs = 1_000

/**
 * Declares the tests of an adapter for the option `discovery`. `factory` is called for each test. Two tests wait for
 * leases to expire, so allow a minute for each. Throws `InvalidArgument`.
 */
export function testDiscovery(
  test: TestFunction,
  factory: () => DiscoveryFixture | Promise<DiscoveryFixture>,
  options: DiscoverySuiteOptions = {},
): void {
  suiteRules.check(options, 'testDiscovery()')
  const { lists = 'registered', outages = false } = options
  if (!['registered', 'published', 'fixed'].includes(lists))
    throw wrongOption('lists', lists, 'registered, published or fixed')
  const cases = {
    ...listing,
    ...(lists !== 'fixed' && following),
    ...(lists === 'registered' && registering),
    ...(outages && recovering),
  }
  const needed = [...(lists === 'registered' ? [] : ['publish']), ...(outages ? ['stop', 'start'] : [])]
  for (const [name, run] of Object.entries(cases)) {
    test(name, async () => {
      const trial = new DiscoveryTrial(await factory())
      try {
        for (const method of needed) assert.ok(method in trial.fixture, `these options need a fixture with ${method}`)
        await run(trial)
      } finally {
        await trial.close()
      }
    })
  }
}

const listing: Cases = {
  async 'a service without instances has an empty list'(trial) {
    const { watch } = await trial.follow('greeter')
    assert.deepEqual([watch.now?.instances, watch.now?.state], [[], 'live'])
  },

  async 'a list has the instances of its service, each with its own id, and no others'(trial) {
    await trial.set('greeter-2', [three])
    await trial.set('greeter', [one, two])
    const follower = await trial.follow('greeter')
    await trial.sees(follower, [one, two])
    assert.deepEqual(
      follower.instances.map(({ service }) => service),
      ['greeter', 'greeter'],
    )
    assert.equal(new Set(follower.instances.map(({ id }) => id)).size, 2)
  },

  async 'the services are listed with the numbers of their instances'(trial) {
    await trial.set('greeter', [one, two])
    await trial.set('greeter-2', [three])
    const source = trial.open()
    const counts = async (): Promise<string[]> =>
      (await source.services()).map(({ name, instances }) => `${name}: ${instances}`).sort()
    await trial.until('the services', counts, ['greeter-2: 1', 'greeter: 2'])
  },
}

const following: Cases = {
  async 'a watch reports instances that arrive'(trial) {
    const follower = await trial.follow('greeter')
    for (const addresses of [[one], [one, two]]) {
      await trial.set('greeter', addresses)
      await trial.sees(follower, addresses)
    }
  },

  async 'a watch reports instances that leave, also the last one'(trial) {
    await trial.set('greeter', [one, two])
    const follower = await trial.follow('greeter')
    await trial.sees(follower, [one, two])
    for (const addresses of [[two], []]) {
      await trial.set('greeter', addresses)
      await trial.sees(follower, addresses)
    }
  },

  async 'a closed watch reports nothing, and other watches go on'(trial) {
    const source = trial.open()
    const [closed, open] = [await trial.follow('greeter', source), await trial.follow('greeter', source)]
    closed.watch.close()
    const { notifications } = closed
    await trial.set('greeter', [one])
    await trial.sees(open, [one])
    await trial.pass(quietMs)
    assert.equal(closed.notifications, notifications)
  },
}

const registering: Cases = {
  async 'an instance keeps its id, address, user, version and metadata'(trial) {
    // Subscribers list their topics in the metadata, so its names have dots, and there may be many.
    const topics = Array.from({ length: 70 }, (_, at): [string, string] => [`order.topic${at}`, '* mailers'])
    const metadata = { zone: 'north', empty: '', größe: '"ü" \\ =\n😀', ...Object.fromEntries(topics) }
    const instance = {
      ...exampleAt('greeter', '[2001:db8::1]:7000'),
      user: 'shop/greeter',
      version: '1.2.3+b',
      metadata,
    }
    await trial.register([instance])
    const follower = await trial.follow('greeter')
    await trial.until('the instances', () => follower.instances.map(plain), [instance])
  },

  async 'the services of one app share an id and an address'(trial) {
    const instance = exampleAt('greeter', one)
    const registration = await trial.register([instance, { ...instance, service: 'greeter-2' }])
    const followers = [await trial.follow('greeter'), await trial.follow('greeter-2')]
    for (const follower of followers) await trial.sees(follower, [one])
    await registration.close()
    for (const follower of followers) await trial.sees(follower, [])
  },

  async 'namespaces are kept apart'(trial) {
    await trial.register([exampleAt('greeter', two), exampleAt('billing', two)], trial.open(`${trial.namespace}-2`))
    await trial.register([exampleAt('greeter', one)])
    const source = trial.open()
    await trial.sees(await trial.follow('greeter', source), [one])
    await trial.until('the services', () => source.services(), [{ name: 'greeter', instances: 1, versions: ['1.0.0'] }])
  },

  async 'an instance stays listed while its app runs'(trial) {
    await trial.register([exampleAt('greeter', one)])
    const follower = await trial.follow('greeter')
    await trial.sees(follower, [one])
    for (let passedMs = 0; passedMs < 1.5 * ttlMs; passedMs += quietMs) {
      await trial.pass(quietMs)
      assert.deepEqual(addressesOf(follower.instances), [one])
    }
  },

  async 'the instances of an app that has crashed expire'(trial) {
    let isCrashed = false
    await trial.register(
      [exampleAt('greeter', one)],
      trial.open(trial.namespace, () => isCrashed),
    )
    const follower = await trial.follow('greeter')
    await trial.sees(follower, [one])
    isCrashed = true
    await trial.sees(follower, [])
  },

  async 'the instances of an app that closes are removed before they would expire'(trial) {
    const source = trial.open()
    await trial.register([exampleAt('greeter', one)], source)
    const follower = await trial.follow('greeter')
    await trial.sees(follower, [one])
    await trial.end(source)
    for (let passedMs = 0; follower.instances.length > 0; passedMs += quietMs) {
      assert.ok(passedMs < ttlMs / 2, `the instance is still listed after ${passedMs} ms`)
      await trial.pass(quietMs)
    }
  },
}

const recovering: Cases = {
  async 'a list is kept but stale while the registry is away, and is followed again afterwards'(trial) {
    await trial.set('greeter', [one])
    const follower = await trial.follow('greeter')
    await trial.sees(follower, [one])
    await trial.fixture.stop?.()
    try {
      await trial.until('the state', () => follower.watch.now?.state, 'stale')
      assert.deepEqual(addressesOf(follower.watch.now?.instances ?? []), [one])
    } finally {
      await trial.fixture.start?.()
    }
    await trial.until('the state', () => follower.watch.now?.state, 'live')
    await trial.set('greeter', [one, two])
    await trial.sees(follower, [one, two])
    // A new app knows nothing from before the outage.
    await trial.sees(await trial.follow('greeter'), [one, two])
  },
}

/** The members that must be kept, in objects with the usual prototype. */
function plain({ id, service, address, user, version, metadata }: Instance): Instance {
  return { id, service, address, user, version, metadata: { ...metadata } }
}
