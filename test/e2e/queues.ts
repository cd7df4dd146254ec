/**
 * Tests a queue in real processes with three servers: 100,000 jobs, while workers are killed, frozen and shut down, and
 * leaders are killed. `--short` has 4,000 jobs. The part `history` has a million jobs without faults, or 20,000.
 */
import { runParts } from './harness/index.ts'
import { history } from './queues/history.ts'
import { kills } from './queues/kills.ts'
import { compileApps } from './service/app-process.ts'

await compileApps(new URL('queues/apps', import.meta.url))
await runParts('queues', { history, kills })
