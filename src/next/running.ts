/** The replica of this process. It lies on `globalThis`, because Next.js may load a module several times. */
import type { Node } from '../node/index.ts'
import type { Handlers } from './interfaces.ts'

interface Running {
  starting?: Promise<Node>
  node?: Node
  createHandlers?: (serverDistDir: string) => Handlers
}

export function running(): Running {
  return ((globalThis as Record<symbol, Running | undefined>)[Symbol.for('nitrostate.next')] ??= {})
}

/** Also true in the workers of `next dev`, which run no `instrumentation`. */
export function isDeveloping(): boolean {
  return Boolean(process.env['__NEXT_DEV_SERVER'])
}

export function isBuilding(): boolean {
  return process.env['NEXT_PHASE'] === 'phase-production-build'
}
