/** The options of the module, and the node or client that they describe. */
import type { FactoryProvider, ModuleMetadata } from '@nestjs/common'
import { OptionRules, checkObject } from '../../base/index.ts'
import type { BasicLogger } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import { connect } from '../client/environment/index.ts'
import type { EntryOptions } from '../client/environment/index.ts'
import type { Client, ConnectOptions } from '../client/index.ts'
import { openNode } from '../node/index.ts'
import type { Node, NodeOptions, ThreadNodeOptions } from '../node/index.ts'

/**
 * The options of `openNode`, or those of `connect` under the name `connect`. With either, `drainMs` is the option of `handleShutdown`: the
 * time for requests, jobs and the shutdown hooks together.
 */
export type NitroStateOptions = { readonly drainMs?: number | undefined } & (
  | NodeOptions<readonly Program[], BasicLogger>
  | ThreadNodeOptions<BasicLogger>
  | {
      readonly connect: ConnectOptions<readonly Program[], BasicLogger> | EntryOptions<readonly Program[], BasicLogger>
    }
)

/** Options of {@link NitroStateModule.forRootAsync}. */
export interface NitroStateAsyncOptions {
  /** The modules that export the providers of `inject`. */
  readonly imports?: ModuleMetadata['imports']
  /** The providers that `useFactory` is called with. */
  readonly inject?: FactoryProvider['inject']
  readonly useFactory: (...injected: never[]) => NitroStateOptions | Promise<NitroStateOptions>
}

const nodeRules = new OptionRules<{ drainMs: number }>({ drainMs: 'number' })
const clientRules = new OptionRules<{ connect: object; drainMs: number }>(
  { connect: 'object', drainMs: 'number' },
  { strict: true },
)

/** Leaves the options of `openNode` and `connect` to those functions. */
export function checkOptions(options: NitroStateOptions): void {
  // A factory that finds no setting must not give a node that forgets everything.
  checkObject(options, 'the options of NitroStateModule', "{ dataDir: 'data' }")
  if ('connect' in options) clientRules.check(options, 'NitroStateModule with connect')
  else nodeRules.check(options, 'NitroStateModule')
}

export function openOrConnect({ drainMs: _, ...options }: NitroStateOptions): Promise<Node | Client> {
  return 'connect' in options ? connect(options.connect as ConnectOptions) : openNode(options as NodeOptions)
}
