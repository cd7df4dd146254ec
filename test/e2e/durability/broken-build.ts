/** Makes copies of the build whose disk syncs are skipped or late, to test that the durability check detects them. */
import { patchedBuild } from '../harness/index.ts'

/** The ways in which syncs are broken. */
export type SyncFault = 'skipped' | 'late'

const flag = 'fs.constants.O_DSYNC : 0'
const sync = 'fs.fdatasync(this.descriptor, settle)'
const syncFaults: Readonly<Record<SyncFault, string>> = {
  skipped: 'setImmediate(() => settle(null))',
  late: '(setTimeout(() => fs.fdatasync(this.descriptor, () => {}), 20), setImmediate(() => settle(null)))',
}

/** Makes such a copy, with O_DSYNC disabled, in `directory`. Returns the path of its executable. */
export function breakBuild(directory: string, lie: SyncFault): Promise<string> {
  return patchedBuild(directory, [
    { file: 'src/disk/adapters/node-files.ts', find: flag, replace: '0 : 0' },
    { file: 'src/disk/adapters/node-file-handle.ts', find: sync, replace: syncFaults[lie] },
  ])
}
