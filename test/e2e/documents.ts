/**
 * Tests documents with real processes: devices that are offline for long, fifty devices that write while servers and
 * devices are killed, browser tabs, and storage on devices. Needs Debian's `chromium`.
 *
 * Parts: sleepers, crowd, browser, storage, killed. Name some to run only those.
 */
import { browser } from './documents/browser.ts'
import { crowd } from './documents/crowd.ts'
import { killed } from './documents/killed.ts'
import { compilePrograms } from './documents/program.ts'
import { sleepers } from './documents/sleepers.ts'
import { storage } from './documents/storage.ts'
import { runParts } from './harness/index.ts'

await compilePrograms()
await runParts('documents', { sleepers, crowd, browser, storage, killed })
