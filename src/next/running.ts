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

export function isBuilding(): boolean {
  return process.env['NEXT_PHASE'] === 'phase-production-build'
}
