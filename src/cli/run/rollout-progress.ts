/**
 * Reports the rollout of a service change in one growing line of CLI output: `release 1: 4 files, 1.4 kB; m1 installs
 * (7 s), starts; 1 of 1 ready`.
 */
import { isNitroError } from '../../../base/index.ts'
import { waitForRollout } from '../../platform/runner/deploy/index.ts'
import type { DeployResult, ServiceState } from '../../platform/runner/deploy/index.ts'
import { escapeText } from '../bytes-text.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { printRecord } from '../output.ts'
import type { DeployScope } from './scope.ts'

export interface RolloutOptions {
  /** A summary of the uploaded code, if the change includes code. */
  readonly summary?: string | undefined
  readonly waits: boolean
}

/** Prints the progress and, if `waits` is set, waits until the change has taken effect. Throws if the rollout fails. */
export async function reportRollout(
  context: CliContext,
  scope: DeployScope,
  deployed: DeployResult,
  { summary, waits }: RolloutOptions,
): Promise<void> {
  const { name, wanted, earlier, isNewRelease } = deployed
  const line = new ProgressLine(context, scope.output === 'table')
  const startMs = context.clock.monotonicMs()
  await line.begin(wanted.running ? `release ${wanted.release}` : name)
  if (summary !== undefined) await line.add(isNewRelease ? summary : `${summary}, as before`)
  let ready: number | undefined
  const warnings = new Set<string>()
  try {
    if (waits) {
      const steps = summary === undefined ? undefined : new HostProgress(context, line, wanted.release)
      const { instances } = await waitForRollout(scope, deployed, (state) => steps?.update(state) ?? Promise.resolve())
      for (const { host, warning } of instances) if (warning !== undefined) warnings.add(`on ${host}, ${warning}`)
      ready = instances.filter(({ state }) => state === 'ready').length
      const count = wanted.instances === 'each host' ? ready : wanted.instances
      const ended = `${earlier.length === 1 ? 'release' : 'releases'} ${earlier.join(' and ')} ended`
      const took = `${Math.round((context.clock.monotonicMs() - startMs) / 1000)} s`
      const outcome = [`${ready} of ${count} ready`, ...(earlier.length === 0 ? [] : [ended, took])].join(', ')
      await line.add(wanted.running ? outcome : 'stopped')
    } else await line.add('written')
  } catch (error) {
    await line.end(isNitroError(error) ? 'failed' : 'not waited for')
    if (!isNitroError(error, 'ReleaseFailed')) throw error
    const hint = `the whole output is in "nitrostate logs ${name}", and "nitrostate services ${name}" shows what runs`
    throw withHint(error, hint)
  }
  await line.end()
  for (const warning of warnings) await note(context, `warning: ${escapeText(warning)}`)
  if (scope.output !== 'table')
    await printRecord(context, scope.output, { name, release: wanted.release, ready }, 'release')
}

class ProgressLine {
  private readonly context: CliContext
  private readonly isShown: boolean
  private separator = ': '

  constructor(context: CliContext, isShown: boolean) {
    this.context = context
    this.isShown = isShown
  }

  begin(title: string): Promise<void> {
    return this.write(title)
  }

  async add(part: string): Promise<void> {
    await this.write(this.separator + part)
    this.separator = '; '
  }

  /** Appends text to the current part, without a separator. */
  async write(text: string): Promise<void> {
    if (this.isShown) await this.context.stdout.write(escapeText(text))
  }

  async end(last?: string): Promise<void> {
    if (last !== undefined) await this.add(last)
    if (this.isShown) await this.context.stdout.write('\n')
  }
}

/** Reports the progress of each host with its first instance of a release. */
class HostProgress {
  private readonly context: CliContext
  private readonly line: ProgressLine
  private readonly release: number
  /** The time at which each host began to install; undefined once its instance has started. */
  private readonly hosts = new Map<string, number | undefined>()
  private last = ''

  constructor(context: CliContext, line: ProgressLine, release: number) {
    this.context = context
    this.line = line
    this.release = release
  }

  async update({ instances }: ServiceState): Promise<void> {
    const nowMs = this.context.clock.monotonicMs()
    for (const { host, state } of instances.filter(({ release }) => release === this.release)) {
      const sinceMs = this.hosts.get(host)
      if (state === 'installing' && !this.hosts.has(host)) {
        this.hosts.set(host, nowMs)
        this.last = host
        await this.line.add(`${host} installs`)
      } else if (sinceMs !== undefined && state !== 'installing' && state !== 'unbuilt') {
        this.hosts.set(host, undefined)
        const seconds = Math.round((nowMs - sinceMs) / 1000)
        if (this.last === host) await this.line.write(`${seconds === 0 ? '' : ` (${seconds} s)`}, starts`)
        else await this.line.add(`${host} starts`)
        this.last = ''
      }
    }
  }
}
