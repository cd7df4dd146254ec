/**
 * Tests services in real processes with three servers: typical user programs, unmodified gRPC and Connect clients,
 * instances that restart and crash, an outage of all servers, and unauthorised callers.
 *
 * Parts: greetings, clients, restarts, outage, bounds, damage, trust, subnet. Name some to run only those.
 */
import { runParts } from './harness/index.ts'
import { compileApps } from './service/app-process.ts'
import { bounds } from './service/bounds.ts'
import { clients } from './service/clients.ts'
import { damage } from './service/damage.ts'
import { greetings } from './service/greetings.ts'
import { outage } from './service/outage.ts'
import { restarts } from './service/restarts.ts'
import { subnet } from './service/subnet.ts'
import { trust } from './service/trust.ts'

await compileApps()
await runParts('service', { greetings, clients, restarts, outage, bounds, damage, trust, subnet })
