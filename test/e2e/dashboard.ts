/**
 * Tests the dashboard in Chromium against real servers.
 *
 * `--only PART`, which can be repeated, selects parts; an unknown name lists them. `--short` is the quick run for every
 * change, with fewer keys and services. Without `chromium` on the PATH nothing is tested, which is a failure if CI is
 * set. SHOTS names a folder for screenshots of every audited page.
 */
import { access } from './dashboard/access.ts'
import { addresses } from './dashboard/addresses.ts'
import { bft } from './dashboard/bft.ts'
import { checks } from './dashboard/checks.ts'
import { closedLinks } from './dashboard/closed-links.ts'
import { crowd } from './dashboard/crowd.ts'
import { documents } from './dashboard/documents.ts'
import { edits } from './dashboard/edits.ts'
import { embedded } from './dashboard/embedded.ts'
import { exactData } from './dashboard/exact-data.ts'
import { held } from './dashboard/held.ts'
import { incident } from './dashboard/incident.ts'
import { interrupted } from './dashboard/interrupted.ts'
import { jobs } from './dashboard/jobs.ts'
import { keys } from './dashboard/keys.ts'
import { limited } from './dashboard/limited.ts'
import { links } from './dashboard/links.ts'
import { logins } from './dashboard/logins.ts'
import { logout } from './dashboard/logout.ts'
import { minority } from './dashboard/minority.ts'
import { once, outcomes } from './dashboard/once.ts'
import { overview } from './dashboard/overview.ts'
import { proxies } from './dashboard/proxies.ts'
import { queues } from './dashboard/queues.ts'
import { records } from './dashboard/records.ts'
import { revoked, rough } from './dashboard/rough.ts'
import { returning } from './dashboard/returning.ts'
import { roles } from './dashboard/roles.ts'
import { services } from './dashboard/services.ts'
import { sizes } from './dashboard/sizes.ts'
import { streams } from './dashboard/streams.ts'
import { times } from './dashboard/times.ts'
import { runWithFixture } from './dashboard/fixture.ts'

await runWithFixture({
  // One part on each line.
  checks,
  links,
  'closed-links': closedLinks,
  keys,
  documents,
  edits,
  once,
  outcomes,
  held,
  streams,
  queues,
  jobs,
  'exact-data': exactData,
  records,
  addresses,
  times,
  overview,
  incident,
  services,
  logins,
  logout,
  roles,
  proxies,
  embedded,
  sizes,
  access,
  limited,
  minority,
  bft,
  rough,
  revoked,
  returning,
  interrupted,
  // Last, because it leaves a lot of data behind.
  crowd,
})
