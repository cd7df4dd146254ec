/**
 * Tests meshes (devices that sync without a cluster) and presence, with real processes and web pages. Needs Debian's
 * `chromium`.
 *
 * Parts: devices, minority, pages, strangers. Name some to run only those.
 */
import { compilePrograms } from './documents/program.ts'
import { runParts } from './harness/index.ts'
import { devices, minority } from './mesh/devices.ts'
import { pages } from './mesh/pages.ts'
import { strangers } from './mesh/strangers.ts'

await compilePrograms('mesh')
await runParts('mesh', { devices, minority, pages, strangers })
