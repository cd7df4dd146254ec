/**
 * The alarm of a member that has committed entries which its leader lacks. Its directory may have the only copy of acknowledged
 * writes, so the member refuses requests and ignores its peers until an operator has looked at it.
 *
 * The file `lost-writes` keeps the alarm across restarts, because a snapshot would replace the state without any proof. Only its
 * existence counts; its text is for the operator.
 */
import { NitroError, messageOf, utf8 } from '../../../base/index.ts'
import { SmallFile } from '../../disk/index.ts'
import { lostWritesName } from '../data/member-files.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { MemberPart } from '../part/member-part.ts'

type LostWritesOptions = Pick<
  MemberContext,
  'memberStatus' | 'ports' | 'dataDirectory' | 'peers' | 'health' | 'interruptRequests'
> & {
  /** Whether the file existed at the start. */
  readonly hasLostWrites: boolean
}

const advice = 'Save its state with "nitrostate snapshot save" before you replace it'

export class LostWrites implements MemberPart {
  /** The error for requests; undefined without an alarm. Clients try another member after it. */
  refusal: NitroError | undefined
  private readonly options: LostWritesOptions
  private readonly file: SmallFile

  constructor(options: LostWritesOptions) {
    this.options = options
    this.file = new SmallFile(options.ports.files, options.dataDirectory.options.dataDir, lostWritesName)
  }

  start(): void {
    this.options.ports.metrics.set('nitrostate_server_lost_writes', 0)
    if (this.options.hasLostWrites) this.raise({ file: this.file.path })
  }

  /** Takes the proof that a leader has another entry at a committed index. */
  found(leaderId: number, index: number): void {
    const { peers, ports } = this.options
    const leader = peers.nameOf(leaderId)
    const text = `The leader ${leader} lacks the entry ${index}, which this member has committed. ${advice}.\n`
    void this.file.tryWrite(utf8(text), (error) =>
      ports.logger.error({ reason: messageOf(error) }, 'the alarm was not saved, so do not restart this member'),
    )
    this.raise({ leader, index })
  }

  private raise(fields: Readonly<Record<string, string | number>>): void {
    const { health, interruptRequests, memberStatus, ports } = this.options
    const reason = `${memberStatus.selfName} has acknowledged writes that the cluster has lost, as after a start of another member on an old copy of its directory. It takes no part, and keeps its files. ${advice}`
    this.refusal = new NitroError('Unavailable', reason)
    ports.logger.error({ ...fields, reason }, 'the cluster has lost acknowledged writes')
    ports.metrics.set('nitrostate_server_lost_writes', 1)
    interruptRequests(this.refusal)
    health.set('lost writes', reason)
  }

  idle(): Promise<void> {
    return this.file.idle()
  }
}
