/**
 * Tests the messaging and storage of apps, in real processes with three servers: broadcasts, streams, config and
 * records.
 *
 * `--only PART`, which can be repeated, selects parts; an unknown name lists them. `--short` is the quick run for every
 * change, with fewer events.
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
