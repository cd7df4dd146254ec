/**
 * Implements the `Sharing` port (threshold BLS for draws) on the calling thread, which each step blocks for
 * milliseconds. A node therefore runs it in `worker.ts`.
 */
import { NitroError } from '../../base/index.ts'
import type { Sharing } from '../../base/index.ts'
import { deal, join, verifyDealing } from './dealing.ts'
import { Commitments } from './polynomial.ts'
import { Signing } from './signing.ts'

export function inThreadSharing(): Required<Sharing> {
  const known = new Commitments()
  const signing = new Signing(known)
  let isClosed = false
  const run = async <Outcome>(step: () => Outcome): Promise<Outcome> => {
    if (isClosed) throw new NitroError('Closed', 'the node is stopping')
    return step()
  }
  return {
    open: () => run(() => undefined),
    deal: (task) => run(() => deal(task)),
    judge: (task) => run(() => verifyDealing(task, known)),
    join: (task) => run(() => join(task, known)),
    parts: (task) => run(() => signing.parts(task)),
    combine: (task) => run(() => signing.combine(task)),
    verify: (task) => run(() => signing.verify(task)),
    close() {
      isClosed = true
    },
  }
}
