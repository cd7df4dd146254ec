/**
 * Tests streams as a job queue, in real processes with three servers: 100,000 delayed and failing jobs while consumers
 * and the leader are killed.
 *
 * `--short` is the quick run for every change, with 3,000 jobs.
 */
import { runParts } from './harness/index.ts'
import { kills } from './jobs/kills.ts'
import { compileApps } from './service/app-process.ts'

await compileApps(new URL('jobs/apps', import.meta.url))
await runParts('jobs', { kills })
