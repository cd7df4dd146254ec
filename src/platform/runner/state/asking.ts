/** What a runner is asked, as the service `runner` of the namespace `nitro`, at the address in its host's key. */
import { NitroError } from '../../../../base/index.ts'
import type { ServicePlace } from './model.ts'

/** The input of `logs`, which has many answers: lists of {@link LogLine}, oldest first. An empty list follows those that were there. */
export interface LogsQuestion extends ServicePlace {
  readonly instance?: number | undefined
  /** Begins with this many of the newest lines of each instance. */
  readonly tail: number
  /** Leaves out lines from before this time. */
  readonly since?: number | undefined
  /** Goes on with lines as they are written. */
  readonly follow: boolean
}

export interface LogLine {
  readonly at: number
  readonly instance: number
  /** `runner` for what the runner says of the instance: installing, starts, ends. */
  readonly stream: 'out' | 'err' | 'runner'
  readonly text: string
}

/** `stats` takes a {@link ServicePlace}, and answers with one of these for each instance that runs there. */
export interface InstanceStats {
  readonly instance: number
  readonly memoryMb: number
  /** Processor time since the process started. */
  readonly cpuMs: number
}

/** The name of that service. Its instances have the names of their hosts as `host` in their metadata, for people. */
export const runnerService = 'runner'

/** The refusal of a user who may not read a service's logs and figures. */
export function noReader(user: string, { namespace, name }: ServicePlace): NitroError {
  const message = `${user || 'nobody'} may not read the logs of ${namespace}/${name}; the role ${namespace}/developer may`
  return new NitroError('PermissionDenied', message, { details: { user } })
}
