/**
 * Installs the packed build, and runs the recipes of docs/coding/frameworks.md as three replicas, with the real frameworks: through a
 * first start, a rebuild, a rolling deploy and a disk that fails.
 *
 *   npm run e2e -- frameworks [PART...]
 *
 * Each part installs its framework from the registry that npm is configured with. Needs prlimit of util-linux.
 * The parts `copy` and `nest-from-redis` move data from a real redis-server.
 * ARCHIVE names a packed file to test in place of this build.
 */
import { copy } from './frameworks/copy.ts'
import { graphql } from './frameworks/graphql.ts'
import { nest, nestCommonJs, nestFromRedis } from './frameworks/nest.ts'
import { next, nextCache } from './frameworks/next.ts'
import { express, fastify } from './frameworks/servers.ts'
import { chosenParts, main } from './harness/index.ts'
import { Workspace } from './toolchains/workspace.ts'

const { chosen } = chosenParts('frameworks', {
  express,
  fastify,
  nest,
  'nest-commonjs': nestCommonJs,
  'nest-from-redis': nestFromRedis,
  copy,
  graphql,
  next,
  'next-cache': nextCache,
})

await main('frameworks', async ({ report, directory }) => {
  const workspace = await Workspace.make(directory)
  for (const [name, run] of chosen) await report.group(name, (group) => run(group, workspace))
})
