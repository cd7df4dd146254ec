/**
 * Installs the packed build, and runs the recipes of docs/coding/frameworks.md with the real tools.
 *
 *   npm run e2e -- toolchains [PART...]
 *
 * The parts are npm, pnpm, yarn, yarn-pnp, next, hot-reload, esbuild, jest, bun, deno and
 * process. Each installs its tools from the registry that npm is configured with.
 * ARCHIVE names a packed file to test in place of this build.
 */
import { chosenParts, main } from './harness/index.ts'
import { esbuild } from './toolchains/bundles.ts'
import { hotReload, next } from './toolchains/frameworks.ts'
import { npm, pnpm, yarn, yarnPnp } from './toolchains/package-managers.ts'
import { processSetups } from './toolchains/process.ts'
import { bun, deno, jest } from './toolchains/runtimes.ts'
import { Workspace } from './toolchains/workspace.ts'

const { chosen } = chosenParts('toolchains', {
  npm,
  pnpm,
  yarn,
  'yarn-pnp': yarnPnp,
  next,
  'hot-reload': hotReload,
  esbuild,
  jest,
  bun,
  deno,
  process: processSetups,
})

await main('toolchains', async ({ report, directory }) => {
  const workspace = await Workspace.make(directory)
  for (const [name, run] of chosen) await report.group(name, (group) => run(group, workspace))
})
