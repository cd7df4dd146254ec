/** Counts the damaged frames of one link. */
import { NitroError } from '../../base/index.ts'
import type { Metrics } from '../../base/index.ts'
import { meshLimits } from './limits.ts'

/** Returns what is to be called for each such frame. */
export function damageCounter(metrics: Metrics, end: (error: NitroError) => void): () => void {
  let count = 0
  return () => {
    metrics.add('nitrostate_mesh_damaged_total')
    if (++count === meshLimits.damagedFrames)
      end(new NitroError('MalformedFrame', `${count} damaged messages came over this link`))
  }
}
