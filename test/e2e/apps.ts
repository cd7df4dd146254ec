/**
 * Runs projects of real frameworks and package managers with `nitrostate run`, and visits them through the gateway.
 *
 *   npm run e2e -- apps [PART...]
 *
 * The parts are next, express, socket-io, nest, pnpm, yarn and yarn-berry. They install from the registry that npm is
 * configured with. The first three need Chromium.
 */
import { next, nest } from './apps/generated.ts'
import { express } from './apps/login.ts'
import { pnpm, yarn, yarnBerry } from './apps/package-managers.ts'
import { socketIo } from './apps/socket-io.ts'
import { runParts } from './harness/index.ts'

await runParts('apps', { next, express, 'socket-io': socketIo, nest, pnpm, yarn, 'yarn-berry': yarnBerry })
