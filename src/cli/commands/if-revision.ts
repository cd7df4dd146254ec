/** `--if-rev`, by which `put` and `del` change a key only while it is as somebody has seen it. */
import { Option } from 'commander'
import type { Entry } from '../../api/index.ts'
import { integer } from '../arguments.ts'
import { withHint } from '../failure.ts'

export function ifRevisionOption(least: 0 | 1): Option {
  const words = `only if the key was last changed at this revision${least === 0 ? '; 0: only if it is missing' : ''}`
  return new Option('--if-rev <revision>', words).argParser(integer(least))
}

/** No `Conflict`, whose exit code says that another try may help. */
export function notAsSeen(found: Entry | undefined): Error {
  const state = found === undefined ? 'there is no such key' : `the key is at revision ${found.modRevision}`
  return withHint(new Error(`${state}, so nothing was changed`), 'read it anew with "nitrostate get KEY -o json"')
}
