/** Makes the state machines of a member: an empty one to load a state into, and one as it was at the founding. */
import { Machine } from '../../../execution/index.ts'
import type { BlockReader, Program } from '../../../execution/index.ts'
import { bullmqProgram } from '../../bullmq/program/index.ts'
import { decodeConfiguration, encodeConfiguration, firstRevisionOf } from '../members/configuration.ts'
import type { Configuration, Founder } from '../members/configuration.ts'
import type { ReplicaOptions } from '../ports/options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { leaseGraceMs } from './protocol.ts'

export type MachineSettings = Pick<
  ReplicaOptions,
  'consensus' | 'programs' | 'flags' | 'checkPrograms' | 'limits' | 'sizes'
>

type MachinePorts = Pick<ReplicaPorts, 'guard' | 'print'> & {
  readonly includedPrograms?: readonly Program[] | undefined
}

export function newMachine(
  { consensus, programs, flags, checkPrograms, limits, sizes }: MachineSettings,
  { guard, print, includedPrograms = [bullmqProgram] }: MachinePorts,
  readBlock: BlockReader,
): Machine {
  return new Machine({
    programs,
    includedPrograms,
    flags,
    limits,
    checkPrograms,
    capacity: sizes.capacity,
    streamSizes: sizes.streamSizes,
    backlogFloors: sizes.backlogFloors,
    guard,
    print,
    readBlock,
    lendsAnswers: true,
    ...(consensus === 'bft'
      ? { leaseGraceMs, opensOnce: true, membersOf: (bytes) => decodeConfiguration(bytes).members }
      : {}),
  })
}

/** Raises the revision to the first one that a founding list sets. */
export function startRevisions(machine: Machine, founders: readonly Founder[]): void {
  const gap = firstRevisionOf(founders) - machine.revision
  if (gap > 0) machine.raiseRevision(gap)
}

/** Brings a new machine to the first entry of a cluster that began empty, so that the whole log can be replayed. */
export function replayFounding(machine: Machine, founders: readonly Founder[], configuration: Configuration): void {
  machine.finishLoad()
  startRevisions(machine, founders)
  machine.applyConfiguration(1, 1, encodeConfiguration(configuration))
}
