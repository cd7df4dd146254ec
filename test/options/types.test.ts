/** The type parameters for loggers and programs accept more than before, and break no code that omits them. */
import { expectTypeOf, test } from 'vitest'
import { checkout } from '../../examples/shop/stock.ts'
import { connect as connectClient } from '../../src/client/index.ts'
import { connect, openNode } from '../../src/index.ts'
import type { Client, ConnectOptions, Logger, Node, NodeOptions, ThreadNodeOptions } from '../../src/index.ts'
import { openMesh } from '../../src/platform/mesh/index.ts'
import type { MeshOptions } from '../../src/platform/mesh/index.ts'
import { createApp } from '../../src/platform/service/index.ts'
import type { AppOptions } from '../../src/platform/service/index.ts'
import { cluster, virtualMesh } from '../../src/testing/index.ts'
import type { Cluster, ClusterClient, SimulatedAppOptions } from '../../src/testing/index.ts'

test('every function with the option logger takes console', () => {
  expectTypeOf((logger: Console) => [
    openNode({ logger }),
    openNode({ thread: true, logger }),
    connect({ logger }),
    connectClient({ endpoints: [], logger }),
    createApp({ logger }),
    openMesh({ name: 'shed', logger }),
    cluster(1, { seed: 1 }).app('app', { logger }),
    virtualMesh({ seed: 1 }).open('door', { logger }),
  ]).toBeFunction()
})

test('a logger that is read from options has child', () => {
  type Options = NodeOptions | ThreadNodeOptions | ConnectOptions | AppOptions | MeshOptions | SimulatedAppOptions
  expectTypeOf<Options['logger']>().toEqualTypeOf<Logger | undefined>()
  expectTypeOf<Logger['child']>().returns.toEqualTypeOf<Logger>()
})

test('a virtual cluster has the types of its programs, and fits where they are not named', () => {
  type List = readonly [typeof checkout]
  const three = cluster(3, { seed: 1, programs: [checkout] })
  const client = three.client('shop')
  expectTypeOf(() => client.connect()).returns.resolves.toEqualTypeOf<Client<List>>()
  expectTypeOf(three.node('n1')).toEqualTypeOf<Node<List> | undefined>()
  type Untyped = [Cluster, ReturnType<typeof cluster>, ClusterClient, Promise<Client>, Node | undefined]
  expectTypeOf((): Untyped => [three, three, client, client.connect(), three.node('n1')]).toBeFunction()
})
