/**
 * Tracks whether a cluster has activated all programs and flags (feature gates) that its nodes support. Until then it
 * needs all nodes, as it does for founding.
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Picture } from '../checker.ts'

/** Watches for the first state machine that waits for no program and no flag. */
export class ActivationStatus implements Picture {
  /** Whether there was such a state machine. */
  whole = false

  applied(_node: string, _entry: Entry, machine: Machine): void {
    this.whole ||= !machine.activation.offersMore
  }
}
