/**
 * Writes a node's option `initialSettings` to the log. Only settings that have never been set take these values, so a restart
 * undoes no change by an operator. The node warns of each value that is not in force.
 */
import { encodeValue, isNitroError, messageOf } from '../../base/index.ts'
import { decodeSettings, settingNames } from '../../execution/index.ts'
import type { CheckedChanges, ClusterSettings } from '../../execution/index.ts'
import type { Engine } from '../api/index.ts'
import type { Replica } from '../replica/index.ts'
import { TaskLoop, type Wait, atMost } from '../waiting/index.ts'

const retryMs = 1000

export class InitialSettings {
  /** The first attempt, while it lasts. The node is not ready until then. Later attempts do not delay it. */
  firstAttempt: Promise<void> | undefined
  private readonly replica: Replica
  private readonly engine: Engine
  private readonly wanted: CheckedChanges

  constructor(replica: Replica, engine: Engine, wanted: CheckedChanges) {
    this.replica = replica
    this.engine = engine
    this.wanted = wanted
    if (Object.keys(wanted).length === 0) return
    this.firstAttempt = this.attempt().then((isDone) => {
      this.firstAttempt = undefined
      if (!isDone && !replica.ended) this.retry()
    })
  }

  /** What the node waits for; empty if nothing. */
  get waitingFor(): string {
    return this.firstAttempt === undefined ? '' : 'writing the initial settings to the log'
  }

  private retry(): void {
    const { replica } = this
    const untilChange = (): Wait => ({ ms: retryMs, wakeOn: replica.nextChange() })
    new TaskLoop(replica.ports.scheduler, {
      firstWait: untilChange(),
      step: async () => ((await this.attempt()) || replica.ended ? 'done' : untilChange()),
    }).start()
  }

  /** Returns false if it has to be repeated. */
  private async attempt(): Promise<boolean> {
    const { replica } = this
    while (!replica.ready && !replica.ended) await atMost(replica.ports.scheduler, retryMs, replica.nextChange())
    try {
      if (!replica.ended) this.warnOfDifferences(await this.write())
      return true
    } catch (error) {
      if (!replica.ended)
        replica.ports.logger.warn({ reason: messageOf(error) }, 'the initial settings are not in force yet')
      return isNitroError(error, 'SignatureRequired')
    }
  }

  private async write(): Promise<ClusterSettings> {
    const settings = this.replica.group?.machine?.settings
    if (settings !== undefined && Object.keys(this.wanted).every((name) => name in settings.chosen))
      return settings.values
    return decodeSettings(await this.engine.command('nitro cluster', 'initialize', encodeValue(this.wanted)))
  }

  private warnOfDifferences(values: ClusterSettings): void {
    for (const setting of settingNames) {
      const inForce = values[setting]
      const given = this.wanted[setting] ?? inForce
      if (given === inForce) continue
      const message = 'the cluster has another value for this setting; change it with "nitrostate config cluster set"'
      this.replica.ports.logger.warn({ setting, given, inForce }, message)
    }
  }
}
