/** The small files of one data directory. Each has one `SmallFile`, which its owner and the scrubber share. */
import type { Files } from '../../../base/index.ts'
import { SmallFile } from '../../disk/index.ts'
import { memberFiles } from './member-files.ts'
import type { MemberFileName } from './member-files.ts'

type SmallFileName = {
  [Name in MemberFileName]: (typeof memberFiles)[Name]['scrub'] extends 'rewrite' | 'erase' ? Name : never
}[MemberFileName]

export type SmallFiles = Readonly<Record<SmallFileName, SmallFile>>

/** Reads and writes nothing. */
export function smallFilesIn(files: Files, directory: string): SmallFiles {
  const entries = Object.entries(memberFiles)
    .filter(([, { scrub }]) => scrub === 'rewrite' || scrub === 'erase')
    .map(([name, { scrub }]) => [name, new SmallFile(files, directory, name, scrub === 'erase')])
  return Object.fromEntries(entries) as SmallFiles
}
