/** A test state machine of a BFT cluster, whose entries name their makers. */
import { emptyBytes } from '../../base/index.ts'
import { EntryBuilder, decodeFuelReport, flagsUpTo, signFuelOrder, signedEntry } from '../../execution/index.ts'
import { moduleMaker } from '../../execution/wasm/index.ts'
import {
  decodeConfiguration,
  encodeConfiguration,
  foundingConfiguration,
} from '../../src/replica/members/configuration.ts'
import { activateAll } from '../support/activation.ts'
import { engine } from '../support/wasm.ts'
import { MachineHarness, call, payloadOf } from './harness.ts'
import type { Options } from './harness.ts'

export const clusterId = new Uint8Array(32).fill(3)
/** Voters verify signatures, and the machine does not. */
export const anySignature = new Uint8Array(64)

export const bftOptions: Options = {
  flags: flagsUpTo(Infinity, 'bft'),
  membersOf: (bytes) => decodeConfiguration(bytes).members,
  modules: moduleMaker(engine),
}

export const setFuel = (number: number, rate: number | null) =>
  call(
    'nitro cluster',
    'setFuel',
    signFuelOrder({ clusterId, number, rate }, () => anySignature),
  )

export class BftHarness extends MachineHarness {
  nowMs = 0

  constructor(options: Options = {}) {
    super({ ...bftOptions, ...options, activate: false })
    this.setMembers(4)
    if (options.activate !== false) activateAll(this.machine)
  }

  /** The members are n1 and so on, with ids from 1. */
  setMembers(length: number): void {
    const founders = Array.from({ length }, (_, at) => ({
      name: `n${at + 1}`,
      incarnation: new Uint8Array(16).fill(at + 1),
      address: `n${at + 1}:1`,
      keys: new Uint8Array(64).fill(at + 1),
    }))
    const table = encodeConfiguration(foundingConfiguration(clusterId, founders))
    this.machine.applyConfiguration(this.machine.appliedIndex + 1, 1, table)
  }

  from(maker: number, ...commands: Uint8Array[]): Uint8Array[] {
    const builder = new EntryBuilder()
    for (const command of commands) builder.add(command)
    return this.applyEntry(signedEntry(builder.finish(this.nowMs, this.nowMs), maker, anySignature))
  }

  override run(command: Uint8Array): Uint8Array {
    return this.from(1, command)[0]
  }

  get fuel() {
    return decodeFuelReport(payloadOf(this.machine.query('nitro cluster', 'fuel', emptyBytes)))
  }
}
