/** Few programs deploy others: what makes the requests is loaded with the first one. */
import type { Deployments, Engine } from '../api/index.ts'
import type { UpdatePorts } from './conditional.ts'

/** As `createDeployments`. */
export function lazyDeployments(engine: Engine, ports: UpdatePorts): Deployments {
  const calls = ['deploy', 'check', 'rollback', 'remove'].map((verb) => `${verb}Program`).concat('listPrograms')
  const load = async (): Promise<Record<string, (...args: unknown[]) => unknown>> =>
    (await import('./deployments.ts')).createDeployments(engine, ports) as never
  return Object.fromEntries(
    calls.map((name) => [name, async (...args: unknown[]) => (await load())[name]?.(...args)]),
  ) as never
}
