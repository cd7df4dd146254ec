/** Copies of the build whose syncs do not do what they should, to see that the check would notice. */
import { patchedBuild } from '../harness/index.ts'

/** How a build can lie about its syncs. */
export type Lie = 'skipped' | 'late'

const flag = 'fs.constants.O_DSYNC : 0'
const sync = 'fs.fdatasync(this.descriptor, settle)'
const lies: Readonly<Record<Lie, string>> = {
  skipped: 'setImmediate(() => settle(null))',
  late: '(setTimeout(() => fs.fdatasync(this.descriptor, () => {}), 20), setImmediate(() => settle(null)))',
}

/** Makes such a copy, which leaves no sync to the system, in `directory` and gives the path of its executable. */
export function breakBuild(directory: string, lie: Lie): string {
  const file = 'src/storage/adapters/node-files.js'
  return patchedBuild(directory, [
    { file, find: flag, replace: '0 : 0' },
    { file, find: sync, replace: lies[lie] },
  ])
}
