/**
 * The layout of a runner's directory.
 *
 *     runners/PID.START              exists while that runner is alive
 *     id                             the directory's id at the last start
 *     instances/NS.NAME.I.json       the record of a process
 *     instances/NS.NAME.I.out, .err  its raw output; the part that was copied to the log is a sparse hole
 *     logs/NS/NAME/I.jsonl           the log; older lines are in I.1.jsonl, I.2.jsonl ...
 *     home/                          HOME of services, so that none finds the login of the runner's user
 */
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ServiceId } from '../state/model.ts'

/** An instance of this host. */
export interface LocalInstanceId extends ServiceId {
  readonly instance: number
}

export const stemOf = ({ namespace, name, instance }: LocalInstanceId): string => `${namespace}.${name}.${instance}`

export class Layout {
  readonly runners: string
  readonly id: string
  readonly instances: string
  readonly logs: string
  readonly home: string

  constructor(directory: string) {
    this.runners = join(directory, 'runners')
    this.id = join(directory, 'id')
    this.instances = join(directory, 'instances')
    this.logs = join(directory, 'logs')
    this.home = join(directory, 'home')
  }

  /**
   * Creates the directories. Also called whenever a log is opened, because users and temp-file cleaners delete
   * directories that are in use.
   */
  make(): void {
    for (const folder of [this.runners, this.instances, this.home]) mkdirSync(folder, { recursive: true, mode: 0o700 })
  }

  record(place: LocalInstanceId): string {
    return join(this.instances, `${stemOf(place)}.json`)
  }

  raw(place: LocalInstanceId, stream: 'out' | 'err'): string {
    return join(this.instances, `${stemOf(place)}.${stream}`)
  }

  /** Returns the instances that have a file with this extension. */
  having(ending: 'json' | 'out'): readonly LocalInstanceId[] {
    return namesIn(this.instances).flatMap((file) => {
      const [, namespace = '', name = '', instance, last] = /^([^.]+)\.([^.]+)\.(\d+)\.(\w+)$/.exec(file) ?? []
      return last === ending ? { namespace, name, instance: Number(instance) } : []
    })
  }

  logsOf({ namespace, name }: ServiceId): string {
    return join(this.logs, namespace, name)
  }

  /** Age 0 is the current file; higher ages are rotated files. */
  log(place: LocalInstanceId, age: number): string {
    return join(this.logsOf(place), `${place.instance}${age === 0 ? '' : `.${age}`}.jsonl`)
  }

  /** The numbers of the instances of a service that have a log. */
  logged(service: ServiceId): readonly number[] {
    const numbers = namesIn(this.logsOf(service)).flatMap((file) => /^(\d+)(?:\.\d+)?\.jsonl$/.exec(file)?.[1] ?? [])
    return [...new Set(numbers)].map(Number)
  }
}

/** Runs `use`, and returns undefined if it fails because a file does not exist. */
export function ifThere<T>(use: () => T): T | undefined {
  try {
    return use()
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}

export function namesIn(directory: string): readonly string[] {
  return ifThere(() => readdirSync(directory)) ?? []
}
