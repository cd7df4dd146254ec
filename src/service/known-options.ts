/** Refuses options that do not exist: one that is mistyped would change what is written or found, and nobody would notice. */
import { NitroError, checkOptionNames } from '../../base/index.ts'

/** Throws `InvalidArgument`. `by` is the method, as in `append()`. */
export function checkKnown(options: object, by: string, known: readonly string[]): void {
  if ('~standard' in options && known.includes('schema')) {
    throw new NitroError('InvalidArgument', `${by} takes its schema among its options: write { schema }`)
  }
  checkOptionNames(Object.keys(options), by, known)
}
