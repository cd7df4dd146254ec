/** Counts the malformed frames on one mesh or relay link, and closes the link when there are too many. */
import { NitroError } from '../../base/index.ts'
import type { Metrics } from '../../base/index.ts'
import { meshLimits } from './limits.ts'

/** Returns the function to call for each malformed frame. */
export function malformedFrameCounter(metrics: Metrics, end: (error: NitroError) => void): () => void {
  let count = 0
  return () => {
    metrics.add('nitrostate_mesh_damaged_total')
    if (++count === meshLimits.damagedFrames)
      end(new NitroError('MalformedFrame', `${count} damaged messages came over this link`))
  }
}
