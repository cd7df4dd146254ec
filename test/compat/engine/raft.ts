/** Documents, Yjs documents, draws and deployed programs that three members of the release stored. */
import type { Report } from '../../e2e/harness/index.ts'
import type { Builds } from '../builds.ts'
import { checkStoredForms, prepare } from '../frozen.ts'

/** Runs the part. */
export async function raft(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('documents, Yjs documents, draws and deployed programs')
  await checkStoredForms(report, await prepare(builds, 'engine/cluster', 3), directory)
}
