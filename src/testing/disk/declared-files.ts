/** Checks that a simulated member makes no name in its data directory that the table of its files lacks. */
import type { Files, KvFactory } from '../../../base/index.ts'
import { memberFiles } from '../../replica/index.ts'

interface DiskPorts {
  readonly files: Files
  readonly kv: KvFactory
}

export function withDeclaredFiles(
  { files, kv }: DiskPorts,
  dataDir: string,
  report: (what: string) => void,
): DiskPorts {
  const checked = (path: string): string => {
    const name = path.startsWith(`${dataDir}/`) ? path.slice(dataDir.length + 1).split('/')[0] : undefined
    if (name !== undefined && !Object.hasOwn(memberFiles, name.replace(/\.tmp$/, '')))
      report(`writes ${name}, which has no row in src/replica/data/member-files.ts`)
    return path
  }
  return {
    files: {
      ...files,
      open: (path, options) => files.open(checked(path), options),
      makeDirectory: (path) => files.makeDirectory(checked(path)),
      rename: (from, to) => files.rename(from, checked(to)),
    },
    kv: { open: (path, options) => kv.open(checked(path), options) },
  }
}
