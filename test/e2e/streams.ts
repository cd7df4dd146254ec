/**
 * What apps tell each other and what they keep, with real processes beside three servers: broadcasts, streams, config, records.
 *
 * `--only PART`, which can be repeated, runs some of the parts; a wrong name lists them. `--short` is a run for every change, with fewer
 * events.
 */
import { runParts } from './harness/index.ts'
import { compileApps } from './service/app-process.ts'
import { broadcast } from './streams/broadcast.ts'
import { config } from './streams/config.ts'
import { deadLetters } from './streams/dead-letters.ts'
import { groups } from './streams/groups.ts'
import { records } from './streams/records.ts'
import { volume } from './streams/volume.ts'

await compileApps(new URL('streams/apps', import.meta.url))
await runParts('streams', {
  broadcast,
  groups,
  'dead-letters': deadLetters,
  config,
  records,
  volume,
})
