/**
 * Tracks which program versions and feature flags the log has activated, and checks them against the ones that this
 * node supports (its offer). Only this module changes the active set.
 */
import { NitroError } from '../../base/index.ts'
import { documentsFlag, expiryFlag, queuesFlag, streamsFlag, wasmFlag } from '../format/flags.ts'
import { includedVersion } from '../format/included-codec.ts'
import type { IncludedVersion } from '../format/included-codec.ts'
import { activeVersion, afterActivation, emptyProgramSet, lacking, newIn } from '../format/program-set.ts'
import type { ProgramSet } from '../format/program-set.ts'
import type { TxnParts } from '../format/txn-codec.ts'

export class Activation {
  readonly offer: ProgramSet
  private current: ProgramSet = emptyProgramSet
  private more = false
  private readonly onSwitch: (active: ProgramSet) => void

  constructor(offer: ProgramSet, onSwitch: (active: ProgramSet) => void) {
    this.offer = offer
    this.onSwitch = onSwitch
    this.set(emptyProgramSet)
  }

  /** The active set; each switch makes a new object. */
  get active(): ProgramSet {
    return this.current
  }

  /** Whether this node offers a newer version of a program, or another flag, than the active set has. */
  get offersMore(): boolean {
    return this.more
  }

  flagOn(flag: number): boolean {
    return this.current.flags.includes(flag)
  }

  /** The optional parts of a transaction that are enabled. */
  get txnParts(): TxnParts {
    return {
      documents: this.flagOn(documentsFlag),
      streams: this.flagOn(streamsFlag),
      ttl: this.flagOn(expiryFlag),
      queues: this.flagOn(queuesFlag),
    }
  }

  /** Whether this node offers a program of which no version is active. */
  awaits(name: string): boolean {
    return this.more && activeVersion(this.current, name) === 0 && this.offer.programs.some((one) => one.name === name)
  }

  /** Throws `UnsupportedVersion` if a change would activate a version or a flag that this node does not have. */
  check(changes: ProgramSet): void {
    const missing = lacking(newIn(changes, this.current), this.offer)
    if (missing.length > 0) throw notInstalled(missing)
  }

  /** Activates a change that {@link check} has accepted. A Byzantine member may have named an included program in it. */
  activate({ programs, flags }: ProgramSet): void {
    const ofUsers = programs.filter(({ name }) => includedVersion(name) === undefined)
    this.set(afterActivation(this.current, { programs: ofUsers, flags }))
  }

  /** Activates an included program whose flag is on. */
  include({ name, version }: IncludedVersion): void {
    this.set(afterActivation(this.current, { programs: [{ name, version, hash: '' }], flags: [] }))
  }

  /** Restores the active set of a loaded state. Throws `UnsupportedVersion` if this node does not have all of it. */
  load(active: ProgramSet): void {
    const missing = lacking(active, this.offer)
    if (missing.length > 0) throw notInstalled(missing)
    this.set(active)
  }

  private set(active: ProgramSet): void {
    this.current = active
    const { programs, flags } = newIn(this.offer, active)
    this.more = programs.length + flags.length > 0
    this.onSwitch(active)
  }
}

function adviceOn(missing: readonly string[]): string {
  if (missing.join() === `flag ${wasmFlag}`) {
    return "it can't run WebAssembly (--jitless, ulimit -v), or has --web-assembly false (webAssembly: false)"
  }
  return missing.some((name) => name.startsWith('flag '))
    ? 'it needs a newer release, or is held back by --flags-up-to (flagsUpTo)'
    : 'start it with these versions of its programs'
}

function notInstalled(missing: readonly string[]): NitroError {
  const what = missing.join(', ')
  const message = `the cluster runs ${what}, which this node does not have: ${adviceOn(missing)}`
  return new NitroError('UnsupportedVersion', message, { details: { missing: what } })
}
