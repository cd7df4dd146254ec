/**
 * The request and response types of the runner's `logs` and `stats` endpoints. They belong to the service
 * `nitro/runner`, at the address in each host's key.
 */
import { NitroError } from '../../../../base/index.ts'
import type { ServiceId } from './model.ts'

/**
 * The input of `logs`, which streams batches of {@link LogLine}, oldest first. An empty batch marks the end of the
 * existing lines.
 */
export interface LogsQuery extends ServiceId {
  readonly instance?: number | undefined
  /** Begins with this many of the newest lines of each instance. */
  readonly tail: number
  /** Leaves out lines from before this time. */
  readonly since?: number | undefined
  /** Keeps streaming new lines. */
  readonly follow: boolean
}

export interface LogLine {
  readonly at: number
  readonly instance: number
  /** `runner` marks the runner's own messages about installing, starting and stopping the instance. */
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

/** The runner's service name. Each instance has its host's name in the metadata field `host`, for display. */
export const runnerService = 'runner'

/** The error for a user who may not read a service's logs and stats. */
export function logsDenied(user: string, { namespace, name }: ServiceId): NitroError {
  const message = `${user || 'nobody'} may not read the logs of ${namespace}/${name}; the role ${namespace}/developer may`
  return new NitroError('PermissionDenied', message, { details: { user } })
}
