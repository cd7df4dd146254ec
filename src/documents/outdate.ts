/**
 * Makes the log refuse shared changes for ever, so that their devices may rebase them. Changes from the future, and those
 * behind one that is too large, would otherwise become acceptable later, and any peer could commit them in addition to
 * their rebased form.
 */
import { fromLatin1, isNitroError } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'
import { documentLimits } from '../../execution/format/document-codec.ts'
import type { DocumentState } from '../../execution/format/document-codec.ts'
import type { CommitPipeline } from './commit-pipeline.ts'
import { forget } from './forget.ts'
import { openState } from './log.ts'

/** Changes that the log will accept within this time wait for that, since rebasing discards the history for everybody. */
const waitMaxMs = 60_000

/** Whether changes whose timestamps are this far ahead of the cluster's clock would hold up others for too long. */
export function mustOutdate(leadMs: number): boolean {
  return leadMs > documentLimits.aheadMs + waitMaxMs
}

/** Whether the log has refused a change for its size or its values, as it would from any other device. */
export function isForContent(error: unknown): error is NitroError {
  return isNitroError(error) && ['LimitExceeded', 'NoSpace', 'UnsupportedFormat'].includes(error.code)
}

/** Commits a no-op edit that those changes have not seen, and then discards the history. */
export async function outdate(pipeline: CommitPipeline, state: DocumentState): Promise<void> {
  const { log, name, lease, ports } = pipeline.parts
  const key = fromLatin1(name)
  const update = openState(state, pipeline.optionsOf()).transact((doc) => {
    doc.text('').insert(0, ' ')
    doc.text('').delete(0, 1)
  }) as Uint8Array
  await log.merge({ key, created: state.created, fresh: 0, only: 0, lease, update })
  await forget(log, ports, name)
}
