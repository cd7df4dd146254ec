/**
 * Checks "ended credentials open nothing": a request that began after the end of its credential or right was
 * acknowledged does not pass, and a watch delivers nothing that was written after it. A request that a member decides
 * alone may pass until that member has applied the change.
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'
import { decidedByMember, forbiddenBy } from './model.ts'
import type { CredentialKind, Ending, Need } from './model.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Who asks which member. */
export interface Asker {
  readonly user: string
  readonly credential: CredentialKind
  readonly member: string
  /** The user's endings so far, oldest first. */
  readonly endings: readonly Ending[]
}

interface MemberState {
  revision: number
  isEmpty: boolean
}

export class EndedAccess implements Checker {
  readonly property = 'ended credentials open nothing'
  /** Each loaded state gets a new object, since it may be older than the one before. */
  private readonly states = new Map<string, MemberState>()
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(report: Report, exempt: Exempt) {
    this.report = report
    this.exempt = exempt
  }

  loaded(node: string, { revision, appliedIndex }: Machine): void {
    this.states.set(node, { revision, isEmpty: appliedIndex === 0 })
  }

  applied(node: string, _entry: Entry, { revision }: Machine): void {
    const state = this.states.get(node)
    if (state === undefined) return
    state.revision = revision
    state.isEmpty = false
  }

  discards(node: string): void {
    this.states.delete(node)
  }

  down(node: string): void {
    this.states.delete(node)
  }

  /** The state that a member has applied; undefined while it has none. */
  stateOf(member: string): Readonly<MemberState> | undefined {
    return this.states.get(member)
  }

  /** Notes that a request begins. Call the returned function if the request passes the check of access. */
  begin(asker: Asker, request: string, need: Need): () => void {
    const ending = forbiddenBy(asker.endings, asker.credential, need)
    const state = this.states.get(asker.member)
    const revision = state?.revision ?? 0
    return () => {
      if (ending === undefined) return
      const isSameState = state !== undefined && state === this.states.get(asker.member)
      const mustRefuse = isSameState && (revision >= ending.revision || (state.isEmpty && need === 'root'))
      if (mustRefuse || !decidedByMember.has(request)) this.violated(asker, `allows ${request}`, ending)
      else this.exempt('ended credentials open nothing: the member decides alone, and may lag')
    }
  }

  /** A watch has delivered a write that began after the first `count` endings of its user. */
  delivered(asker: Asker, count: number): void {
    const endings = asker.endings.slice(0, count)
    if (forbiddenBy(endings, asker.credential, 'key') === undefined) return
    const others = endings.filter(({ kind }) => kind !== 'token expired')
    const ending = forbiddenBy(others, asker.credential, 'key')
    if (ending === undefined) this.exempt('ended credentials open nothing: the token of a watch has only expired')
    else this.violated(asker, 'delivers a later write', ending)
  }

  private violated({ member, user, credential }: Asker, what: string, { kind }: Ending): void {
    this.report(`${member} ${what} to ${user} (${credential}) after "${kind}"`)
  }
}
