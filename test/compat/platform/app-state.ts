/**
 * Checks that this build reads the streams, records, settings, secrets and idempotency results that an app of a release
 * has stored.
 */
import { createRequire } from 'node:module'
import type { Report } from '../../e2e/harness/index.ts'
import { findPostgres, startPostgres } from '../../e2e/streams/postgres.ts'
import { isPrevious, run } from '../builds.ts'
import type { Build, Builds } from '../builds.ts'
import { writeSideBySide } from './records-side-by-side.ts'
import { checkStoredForms, compareOutputs, compile, prepare, scriptOf } from '../frozen.ts'

/** Runs the part for the state in the cluster. */
export async function appState(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('streams, records, settings, secrets and answers to repeated calls')
  await checkStoredForms(report, await prepare(builds, 'services/state', 1), directory)
}

/** Runs the part for records in PostgreSQL. */
export async function postgresRecords(report: Report, builds: Builds): Promise<void> {
  report.section('records in PostgreSQL')
  if (findPostgres() === undefined) {
    return report.note("left out: there is no PostgreSQL; install Debian's package postgresql to run it")
  }
  await compile(builds)
  const name = 'services/postgres'
  const driver = createRequire(import.meta.url).resolve('pg')
  const postgres = await startPostgres()
  const admin = postgres.pool()
  const start = (build: Build, mode: string, database: string): Promise<string> =>
    run(process.execPath, [scriptOf(build, name), mode, driver, postgres.urlOf(database)], build.project)
  try {
    await report.check('they open from the tables that the release made', async () => {
      await admin.query('CREATE DATABASE written')
      await start(builds.released, 'write', 'written')
      return compareOutputs(builds, name, async (build) => {
        const copy = build === builds.released ? 'released' : 'current'
        await admin.query(`CREATE DATABASE ${copy} TEMPLATE written`)
        return start(build, 'read', copy)
      })
    })
    if (!isPrevious(builds)) return
    await report.check('apps of the release and of this build write them and add indexes side by side', () =>
      writeSideBySide(builds, postgres),
    )
  } finally {
    await postgres.close()
  }
}
