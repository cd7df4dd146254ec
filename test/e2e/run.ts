/**
 * Services that are run: real servers, runners, gateways and services, driven by the command line.
 *
 * `--only PART`, which can be repeated, runs some of the parts; a wrong name lists them. `--short` is a run for every change, with fewer
 * kills and calls.
 */
import { runParts } from './harness/index.ts'
import { adoption } from './run/adoption.ts'
import { lostHost } from './run/lost-host.ts'

await runParts('run', {
  // One part on each line.
  adoption,
  'lost-host': lostHost,
})
