/** Few programs draw: what makes the requests is loaded with the first one. */
import type { Draws, Engine } from '../api/index.ts'
import type { UpdatePorts } from './conditional.ts'

/** As `createDraws`. */
export function lazyDraws(engine: Engine, ports: UpdatePorts): Draws {
  const loaded = async (): Promise<Draws> => (await import('./draws.ts')).createDraws(engine, ports)
  return {
    draw: async (...args) => (await loaded()).draw(...args),
    key: async (...args) => (await loaded()).key(...args),
  }
}
