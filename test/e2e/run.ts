/**
 * Tests deploying and running services through the CLI, with real servers, runners and gateways.
 *
 * `--only PART`, which can be repeated, selects parts; an unknown name lists them. `--short` is the quick run for every
 * change, with fewer kills and calls.
 */
import { runParts } from './harness/index.ts'
import { adoption } from './run/adoption.ts'
import { ancestors } from './run/ancestors.ts'
import { closedRunner } from './run/closed-runner.ts'
import { closedGateway } from './run/closed-gateway.ts'
import { crashes } from './run/crashes.ts'
import { gateway } from './run/gateway.ts'
import { hello } from './run/hello.ts'
import { keeping } from './run/keeping.ts'
import { liveness } from './run/liveness.ts'
import { lostHost } from './run/lost-host.ts'
import { output } from './run/output.ts'
import { releases } from './run/releases.ts'
import { served } from './run/served.ts'
import { sources } from './run/sources.ts'
import { startScripts } from './run/start-scripts.ts'
import { teams } from './run/teams.ts'
import { templates } from './run/templates.ts'
import { upload } from './run/upload.ts'
import { websites } from './run/websites.ts'

await runParts('run', {
  // One part on each line.
  hello,
  templates,
  served,
  ancestors,
  releases,
  sources,
  upload,
  teams,
  adoption,
  'lost-host': lostHost,
  crashes,
  keeping,
  liveness,
  'start-scripts': startScripts,
  output,
  'closed-runner': closedRunner,
  gateway,
  websites,
  'closed-gateway': closedGateway,
})
