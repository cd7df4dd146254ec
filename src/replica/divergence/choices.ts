/** Decides which choices of a state this member accepts, from an operator's request or from a peer's report. */
import { NitroError, emptyBytes } from '../../../base/index.ts'
import { nodeKeys } from '../../disk/index.ts'
import { isClaimed, memberByName } from '../members/configuration.ts'
import { choiceText, decodeChoice, isLater } from './signed-choice.ts'
import type { Choice } from './frames.ts'
import type { DivergenceOptions } from './options.ts'

/** What this member knows of the alarms in its cluster. */
export interface KnownAlarms {
  hasAlarm(id: number): boolean
  /** The connected voters without an alarm, if they are a quorum; otherwise none. */
  servingQuorum(): readonly number[]
}

/** A choice from further in the future would keep later ones from replacing it. */
const aheadMsMax = 600_000

export class Choices {
  private readonly options: DivergenceOptions
  private readonly known: KnownAlarms

  constructor(options: DivergenceOptions, known: KnownAlarms) {
    this.options = options
    this.known = known
  }

  /** The time for a choice that this member makes now. */
  get nextTimeMs(): number {
    const { file, ports } = this.options
    return Math.max(Math.floor(ports.clock.wallMs()), (file.record.choice?.timeMs ?? 0) + 1)
  }

  /** Whether a peer's choice replaces the one that this member has. */
  accepts(choice: Choice): boolean {
    return isLater(choice, this.options.file.record.choice) && this.isAuthorized(choice)
  }

  /** Returns an operator's choice. Throws `MemberUnknown`, `InvalidArgument`, `PermissionDenied`, `MalformedFrame`. */
  requested(member: string, signed: Uint8Array | undefined): Choice {
    const { file, ordering } = this.options
    this.checkMember(member)
    if (!ordering.isBft) return { member, timeMs: this.nextTimeMs, signature: emptyBytes }
    const choice = signed && decodeChoice(signed, member)
    if (choice === undefined || !this.isAuthorized(choice)) {
      const each = "run the command on each member's machine with its --data-dir"
      const ways =
        (ordering.operators ?? []).length > 1
          ? `with several operators, ${each}`
          : `give the cluster's --operator-key, or ${each}`
      throw new NitroError('PermissionDenied', `on BFT, the choice of a state must be signed; ${ways}`)
    }
    if (isLater(choice, file.record.choice) && choice.timeMs <= this.nextTimeMs + aheadMsMax) return choice
    throw invalid(
      'this choice is dated before the last one, or in the future: check the clock of the machine that signs',
    )
  }

  private checkMember(name: string): void {
    const { known } = this
    const { interruptions, memberStatus, ordering, peers } = this.options
    const { configuration } = ordering
    const member = memberByName(configuration, name)
    if (member === undefined || !isClaimed(member)) throw new NitroError('MemberUnknown', `no member is called ${name}`)
    if (!configuration.members.some(({ id }) => known.hasAlarm(id) || interruptions.isWaiting(id)))
      throw invalid(
        'no connected member reports that its state differs; if one has stopped, start it first, and if one is retrying an interrupted call, try again when it pauses',
      )
    const quorum = known.servingQuorum().map((id) => peers.nameOf(id))
    if (known.hasAlarm(member.id) && quorum.length > 0)
      throw invalid(`${quorum.join(', ')} agree and serve clients; name one of them, and ${name} takes its state`)
    if (member.id === memberStatus.selfId) return
    if (!peers.connected(member.id)) throw invalid(`${name} is not connected: start it, or choose another member`)
  }

  private isAuthorized(choice: Choice): boolean {
    const { hasSigned, memberStatus, ordering, ports } = this.options
    if (!ordering.isBft) return true
    const text = choiceText(ordering.configuration.clusterId, choice)
    const { loneOperator: operator } = ordering
    if (operator !== undefined && (ports.keys ?? nodeKeys).verify(operator, text, choice.signature)) return true
    return hasSigned(memberStatus.selfName, text, choice.signature)
  }
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
