/**
 * Keeps the errors of shutdown hooks from Nest. At the first one it would skip all later hooks, such as those that close workers, and
 * with `enableShutdownHooks` end the process before the node has handed its vote over.
 */
import type { ModulesContainer } from '@nestjs/core'

const hookNames = ['onModuleDestroy', 'beforeApplicationShutdown', 'onApplicationShutdown'] as const

/** From now on, the shutdown hooks of all modules pass their errors to `failed`, and resolve. */
export function catchHookErrors(modules: ModulesContainer, failed: (error: unknown) => void): void {
  for (const instance of instancesOf(modules)) {
    for (const name of hookNames) {
      const hook: unknown = Reflect.get(instance, name)
      if (typeof hook !== 'function') continue
      const run = async (args: unknown[]): Promise<unknown> => hook.apply(instance, args)
      Reflect.set(instance, name, (...args: unknown[]) => run(args).catch(failed))
    }
  }
}

function instancesOf(modules: ModulesContainer): ReadonlySet<object> {
  const wrappers = [...modules.values()].flatMap(({ providers, controllers, injectables, middlewares }) =>
    [providers, controllers, injectables, middlewares].flatMap((collection) => [...collection.values()]),
  )
  const hosts = wrappers.flatMap((wrapper) => [wrapper, ...wrapper.getStaticTransientInstances()])
  return new Set(hosts.map((host) => Object(host?.instance) as object))
}
