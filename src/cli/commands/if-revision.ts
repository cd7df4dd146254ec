/**
 * The `--if-rev` option of `nitrostate put` and `del`: a compare-and-swap on the revision at which the key was last
 * modified.
 */
import { Option } from 'commander'
import type { Entry } from '../../api/index.ts'
import { integer } from '../arguments.ts'
import { withHint } from '../failure.ts'

export function ifRevisionOption(least: 0 | 1): Option {
  const words = `only if the key was last changed at this revision${least === 0 ? '; 0: only if it is missing' : ''}`
  return new Option('--if-rev <revision>', words).argParser(integer(least))
}

/**
 * The error for a failed comparison. It is not a `Conflict`, because that exit code suggests that a retry may succeed.
 */
export function revisionMismatch(found: Entry | undefined): Error {
  const state = found === undefined ? 'there is no such key' : `the key is at revision ${found.modRevision}`
  return withHint(new Error(`${state}, so nothing was changed`), 'read it anew with "nitrostate get KEY -o json"')
}
