/**
 * Tests streams as a job queue, in real processes with three servers: 100,000 delayed and failing jobs while consumers
 * and the leader are killed, and a consumer of release 0.2.0 in a group whose keys wait. Also a scheduled job that
 * is shared with release 0.3.0.
 *
 * `--only PART` selects `kills`, `older` or `scheduled`. `--short` is the quick run for every change, with 3,000 jobs.
 */
import { runParts } from './harness/index.ts'
import { kills } from './jobs/kills.ts'
import { older } from './jobs/older.ts'
import { scheduled } from './jobs/scheduled.ts'
import { compileApps } from './service/app-process.ts'

await compileApps(new URL('jobs/apps', import.meta.url))
await runParts('jobs', { kills, older, scheduled })
