/**
 * Checks that this build reads the documents, Yjs documents, draws and deployed programs that three Raft members of a
 * release have stored.
 */
import type { Report } from '../../e2e/harness/index.ts'
import type { Builds } from '../builds.ts'
import { checkStoredForms, prepare } from '../frozen.ts'

export async function raft(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('documents, Yjs documents, draws and deployed programs')
  await checkStoredForms(report, await prepare(builds, 'engine/cluster', 3), directory)
}
