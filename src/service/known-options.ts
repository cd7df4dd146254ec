/** Refuses options that do not exist: one that is mistyped would change what is written or found, and nobody would notice. */
import { NitroError } from '../../base/index.ts'

/** Throws `InvalidArgument`. `by` is the method, as in `append()`. */
export function checkKnown(options: object, by: string, known: readonly string[]): void {
  if ('~standard' in options && known.includes('schema')) {
    throw new NitroError('InvalidArgument', `${by} takes its schema among its options: write { schema }`)
  }
  for (const name in options) {
    if (known.includes(name)) continue
    throw new NitroError('InvalidArgument', `${name}: ${by} has no such option; known are ${known.join(', ')}`)
  }
}
