/** Detects the problems with which a program stops members: states that differ, and an interrupted call. */
import { runsBft } from '../../../api/codec.ts'
import type { NodeStatus } from '../../../api/index.ts'
import { namesOf, subject } from './problem.ts'
import type { Finding } from './problem.ts'

export function programProblems(statuses: readonly NodeStatus[]): readonly Finding[] {
  return [alarm(statuses), interruptedCall(statuses)].filter((one) => one !== undefined)
}

/** Whether {@link programProblems} explains why this member is not ready. */
export function isStoppedByProgram(status: NodeStatus): boolean {
  return status.divergence !== undefined || interruptionOf(status) !== undefined
}

const noneIsReady = (statuses: readonly NodeStatus[]): boolean => statuses.every(({ ready }) => !ready)
const outage = (stopped: readonly NodeStatus[]): string => `${subject(stopped, 'serves', 'serve')} no clients`

function alarm(statuses: readonly NodeStatus[]): Finding | undefined {
  const stopped = statuses.filter(({ divergence }) => divergence !== undefined)
  const alarms = stopped.flatMap(({ divergence }) => divergence ?? [])
  const [first] = alarms.filter(({ method }) => method !== '').sort((one, other) => one.index - other.index)
  const chosen = alarms.some((one) => one.chosen === '') ? '' : alarms[0]?.chosen
  if (chosen === undefined) return undefined
  const cause = first
    ? `The first call that differed is ${first.program}.${first.method}, in entry ${first.index}.`
    : 'No call is known to be the cause.'
  const isBft = statuses.some(runsBft)
  const fallback = isBft ? 'the member that answered the call' : 'the member that led at the time'
  const candidate = noneIsReady(statuses) ? fallback : 'a member that is ready'
  return {
    id: 'hash',
    tone: 'bad',
    stopsAll: noneIsReady(statuses),
    what: 'The states of the members differ',
    follows: `${outage(stopped)}. ${cause}`,
    helps:
      chosen === ''
        ? `${first ? 'Stop the callers of that method, and choose' : 'Choose'} the state to keep, usually that of ${candidate}. States that differ from it are discarded.`
        : `The state of ${chosen} has been chosen and is being fetched. Choose again only if ${chosen} fails.`,
    command: ['nitrostate', 'member', 'choose-state', 'NAME', ...(isBft ? ['--operator-key', 'FILE'] : [])],
  }
}

/** Splits the reason of a member that waits at an interrupted call from the command with which that reason ends. */
function interruptionOf({ waiting }: NodeStatus): { reason: string; command: readonly string[] } | undefined {
  const [, reason, command] = /^(.*); [^;]*"(nitrostate program skip \d+ \d+)"$/.exec(waiting) ?? []
  return reason === undefined || command === undefined ? undefined : { reason, command: command.split(' ') }
}

function interruptedCall(statuses: readonly NodeStatus[]): Finding | undefined {
  const stopped = statuses.filter((status) => interruptionOf(status) !== undefined)
  const [first] = stopped.map(interruptionOf)
  if (first === undefined) return undefined
  return {
    id: 'call',
    tone: 'bad',
    stopsAll: noneIsReady(statuses),
    what: `An interrupted call holds up ${namesOf(stopped)}`,
    follows: `${outage(stopped)}: ${first.reason}.`,
    helps:
      'Stop its caller, and start any member that is down. Skip the call only if it is endless: if a member has answered it, that change is lost.',
    command: first.command,
  }
}
