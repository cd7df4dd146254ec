/** The dependencies that all parts of the HTTP gateway share: a cluster client, time, randomness and logging. */
import type { Clock, Logger, Random, Scheduler } from '../../../../../base/index.ts'
import type { Client } from '../../../../client/index.ts'

export interface GatewayPorts {
  readonly client: Client
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly logger: Logger
}
