/** The dynamic module for NestJS. It is written without decorators, which the package is not compiled with. */
import type { DynamicModule, FactoryProvider, Type } from '@nestjs/common'
import { ModuleRef, ModulesContainer, NestApplicationContext } from '@nestjs/core'
import type { NestContainer } from '@nestjs/core'
import { NitroError, OptionRules } from '../../base/index.ts'
import { systemProcess } from '../node/shutdown/process.ts'
import type { ProcessPort } from '../node/shutdown/process.ts'
import { Lifecycle } from './lifecycle.ts'
import type { End } from './lifecycle.ts'
import { checkOptions } from './options.ts'
import type { NitroStateAsyncOptions, NitroStateOptions } from './options.ts'

/** The token by which every module can inject the node or client, as in `@Inject(NITROSTATE) node: Node`. */
export const NITROSTATE = 'NITROSTATE'

const rules = new OptionRules<NitroStateAsyncOptions>({ imports: 'any', inject: 'any', useFactory: 'function' })

/**
 * Opens a node or connects a client, and provides it as {@link NITROSTATE} once it is ready. Import it once, in the root module.
 *
 * It calls `handleShutdown`, so the application must not. At SIGTERM or SIGINT, the requests end first, then the shutdown hooks of all
 * modules run, and then the node closes and the process exits. Nest closes gateways and microservices only with `enableShutdownHooks`.
 * A hook that fails stops no other, and makes the exit code 1. If the node fails, the process exits with 1. `app.close()` also closes the node last, and lets the process go on.
 *
 * In a module of `Test.createTestingModule`, it takes no signals and never ends the process. If the test overrides the provider, it
 * opens and closes nothing.
 */
export class NitroStateModule {
  /** Without options, the node lives in memory. The application fails to start with the errors of `openNode` or `connect`. */
  static forRoot(options: NitroStateOptions = {}): DynamicModule {
    checkOptions(options)
    return NitroStateModule.forRootAsync({ useFactory: () => options })
  }

  /** Takes the options from other providers, such as a `ConfigService`. Throws `InvalidArgument`. */
  static forRootAsync(options: NitroStateAsyncOptions): DynamicModule {
    return moduleOf(systemProcess, options)
  }
}

/** Holds the hooks that come at the other end from those of {@link NitroStateModule}. */
class NitroStateLifecycleModule {}

export function moduleOf(host: ProcessPort, given: NitroStateAsyncOptions): DynamicModule {
  rules.check(given, 'forRootAsync')
  if (!given?.useFactory)
    throw new NitroError('InvalidArgument', 'forRootAsync needs a useFactory, which returns the options')
  const { imports = [], inject = [], useFactory } = given
  const open = async (lifecycle: Lifecycle, ...injected: never[]): Promise<unknown> => {
    const options = await useFactory(...injected)
    checkOptions(options)
    return lifecycle.open(options)
  }
  const lifecycleModule: DynamicModule = {
    module: NitroStateLifecycleModule,
    providers: [lifecycleProvider(host), hooksProvider(NitroStateLifecycleModule, 'nearest')],
    exports: [Lifecycle],
  }
  return {
    module: NitroStateModule,
    global: true,
    imports: [...imports, lifecycleModule],
    providers: [
      { provide: NITROSTATE, inject: [Lifecycle, ...inject], useFactory: open },
      hooksProvider(NitroStateModule, 'farthest'),
    ],
    exports: [NITROSTATE],
  }
}

function lifecycleProvider(host: ProcessPort): FactoryProvider {
  const useFactory = (modules: ModulesContainer, moduleRef: ModuleRef): Lifecycle => {
    const isTest = [...modules.values()].some(({ metatype }) => metatype.name === 'RootTestModule')
    // Nest hands no provider the application. A second context of its container calls the same hooks.
    const container = Reflect.get(moduleRef, 'container') as NestContainer
    return new Lifecycle(isTest ? undefined : host, modules, (signal) =>
      new NestApplicationContext(container).close(signal),
    )
  }
  return { provide: Lifecycle, inject: [ModulesContainer, ModuleRef], useFactory }
}

/** Nest sorts the hooks of modules by their distance from the root, and those of global modules by the order of their imports. */
function hooksProvider(module: Type, end: End): FactoryProvider {
  const useFactory = (lifecycle: Lifecycle, modules: ModulesContainer): object => {
    const rank = end === 'nearest' ? -1 : Infinity
    for (const one of modules.values()) {
      if (one.metatype !== module) continue
      one.distance = rank
      // Later releases of Nest 12 sort by this first, and set it for global modules after their providers are made.
      Object.defineProperty(one, 'hooksPriority', { get: () => rank, set: () => {}, configurable: true })
    }
    return lifecycle.hooksAt(end)
  }
  return { provide: 'NITROSTATE_HOOKS', inject: [Lifecycle, ModulesContainer], useFactory }
}
