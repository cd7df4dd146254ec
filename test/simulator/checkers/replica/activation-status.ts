/**
 * Tracks whether any node of a simulated cluster has activated all program versions and feature flags that it supports.
 * Activation needs every node to be up, not just a quorum. Reports no violations itself.
 */
import type { Entry } from '../../../../consensus/index.ts'
import { newIn } from '../../../../execution/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import { isDeferred } from '../../../../src/replica/index.ts'
import type { Picture } from '../checker.ts'

/** Watches for the first state machine that waits for no program, and for no flag but deferred ones. */
export class ActivationStatus implements Picture {
  /** Whether there was such a state machine. */
  whole = false

  applied(_node: string, _entry: Entry, machine: Machine): void {
    if (this.whole) return
    const { programs, flags } = newIn(machine.activation.offer, machine.activation.active)
    this.whole = programs.length === 0 && flags.every(isDeferred)
  }
}
