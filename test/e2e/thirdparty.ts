/**
 * Installs Parse Server and Better Auth from npm, and runs each unchanged on three replicas, with the manual's adapters in place of
 * Redis. Users log in and out all the time, through a rolling deploy and a killed leader.
 *
 * The parts are `parse` and `auth`; without a name both run. Needs PostgreSQL and npm's registry.
 */
import { chosenParts, main } from './harness/index.ts'
import { findPostgres, startPostgres } from './streams/postgres.ts'
import { betterAuth } from './thirdparty/better-auth.ts'
import { parseServer } from './thirdparty/parse-server.ts'
import { Workspace } from './toolchains/workspace.ts'

const { chosen } = chosenParts('thirdparty', { parse: parseServer, auth: betterAuth })

if (findPostgres() === undefined) {
  process.stdout.write("left out: there is no initdb, which Debian's package postgresql has\n")
  process.exit(0)
}

await main('thirdparty', async ({ report, directory }) => {
  const workspace = await Workspace.make(directory)
  for (const [name, run] of chosen) {
    report.section(name)
    const postgres = await startPostgres()
    try {
      await run(report, workspace, postgres)
    } finally {
      await postgres.close()
    }
  }
})
