/**
 * Checks "what is wanted runs": once all faults have healed, the processes on the runners' machines match the desired
 * state in the log. Also checks "crashing releases are rolled back".
 */
import { drainedPrefix, progressKey, releaseKey, wantedKey } from '../../../../src/platform/runner/codec.ts'
import type { Progress, Release, ServiceId, DesiredState } from '../../../../src/platform/runner/codec.ts'
import type { OneHistory } from '../store/one-history.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/**
 * The environment variable that identifies the code of a release. Its value is unique, and begins with `sound` if the
 * release works.
 */
export const codeVariable = 'CODE'

export interface SeenMachine {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  /** A start is one or more processes, with the same tag. */
  readonly starts: readonly { readonly service: string; readonly code: string; readonly isReady: boolean }[]
}

type Keys = Pick<OneHistory, 'get' | 'revision'>

/** Describes how a service's processes differ from its desired state. Returns undefined if they match. */
export function desiredStateMismatch(
  keys: Keys,
  service: ServiceId,
  machines: readonly SeenMachine[],
  exempt: Exempt,
): string | undefined {
  const id = `${service.namespace}/${service.name}`
  const starts = machines.flatMap(({ name, starts: all }) =>
    all.filter((one) => one.service === id).map((one) => ({ ...one, machine: name })),
  )
  const seen = starts.map(({ code, machine, isReady }) => `${code} on ${machine}${isReady ? '' : ' (not ready)'}`)
  const wrong = (what: string): string => `${id} ${what}; there is ${seen.join(', ') || 'no process'}`
  const wanted = valueOf<DesiredState>(keys, wantedKey(service))
  if (wanted?.running !== true) return starts.length === 0 ? undefined : wrong('is not to run')
  const progress = valueOf<Progress>(keys, progressKey(service))
  if (progress === undefined || progress.revision !== keys.get(wantedKey(service), keys.revision)?.modRevision) {
    return wrong('has no answer of the planner')
  }
  const works = isSound(codeOf(keys, service, wanted.release))
  if (progress.state !== (works ? 'done' : 'failed')) {
    return wrong(`is ${progress.state} with ${codeOf(keys, service, wanted.release)} (${progress.failure?.message})`)
  }
  // No release of the service was ever ready, so its runners keep retrying.
  if (!works && progress.good === 0) return void exempt('what is wanted runs: no release was ever ready')
  const code = codeOf(keys, service, works ? wanted.release : progress.good)
  const suited = machines
    .filter(({ name }) => keys.get(drainedPrefix + name, keys.revision) === undefined)
    .filter(({ labels }) => Object.entries(wanted.on).every(([label, value]) => labels[label] === value))
    .map(({ name }) => name)
  const isOnEach = wanted.instances === 'each host'
  const count = wanted.single ? 1 : isOnEach ? suited.length : wanted.instances
  const isRight =
    starts.length === count &&
    starts.every((one) => one.code === code && one.isReady && suited.includes(one.machine)) &&
    (!isOnEach || new Set(starts.map(({ machine }) => machine)).size === count)
  return isRight ? undefined : wrong(`is to have ${wanted.instances} of ${code}, on ${suited.join(' or ')}`)
}

/** Whether the planner has given up a release that works, as it may when faults keep it from starting. */
export function isGivenUp(keys: Keys, service: ServiceId): boolean {
  const wanted = valueOf<DesiredState>(keys, wantedKey(service))
  const progress = valueOf<Progress>(keys, progressKey(service))
  if (wanted === undefined || progress?.failure === undefined || progress.failure.code === 'NoRoom') return false
  const isAnswer = progress.revision === keys.get(wantedKey(service), keys.revision)?.modRevision
  return isAnswer && isSound(codeOf(keys, service, wanted.release))
}

/** Describes a good release that keeps crashing, if the service runs one. */
export function missedRollback(keys: Keys, service: ServiceId): string | undefined {
  const code = codeOf(keys, service, valueOf<Progress>(keys, progressKey(service))?.good ?? 0)
  const isRunning = valueOf<DesiredState>(keys, wantedKey(service))?.running === true
  return isRunning && crashesLate(code) ? `${service.name} stays with ${code}` : undefined
}

/** Such a release becomes ready, and crashes a few seconds later. */
export const crashesLate = (code: string): boolean => code.startsWith('unstable')

export const isSound = (code: string): boolean => code.startsWith('sound')

function codeOf(keys: Keys, service: ServiceId, release: number): string {
  return valueOf<Release>(keys, releaseKey(service, release))?.env[codeVariable] ?? `no release ${release}`
}

function valueOf<T>(keys: Keys, key: string): T | undefined {
  const record = keys.get(key, keys.revision)
  return record && (JSON.parse(record.value) as T)
}
