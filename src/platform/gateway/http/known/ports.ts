/** What all parts of a gateway stand on. */
import type { Clock, Logger, Random, Scheduler } from '../../../../../base/index.ts'
import type { Client } from '../../../../client/index.ts'

export interface GatewayPorts {
  readonly client: Client
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly logger: Logger
}
