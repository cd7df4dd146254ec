/** The simulator's session workload: a client disconnects and comes back with a new session, as after a restart. */
import type { WorkloadOperation } from './operation.ts'

/** Closes the connection, even if other workers of the client wait for answers, and opens a new connection. */
export const reconnectOperation: WorkloadOperation = {
  name: 'reconnect',
  weight: 0.03,
  async run(context) {
    context.world.coverage.hit('client: new session')
    await context.reconnect()
  },
}
