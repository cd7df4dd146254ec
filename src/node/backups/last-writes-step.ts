/**
 * Decides what a member does to get the last writes into the archive, as a pure step function. See `docs/internals/discovery.md`.
 *
 * Every acknowledged write was applied by a leader. A member that stops either leaves a leader and a majority behind, or answers
 * no more requests and stays until the archive has all that it has applied. Replicas tell each other what they need and what is
 * shipped, so that one chain serves them all. That only saves work: a replica that sees no progress begins a chain of its own.
 *
 * ```
 * serving -> handingOver -> shippingOwnChanges ---------------------------> done    the cluster goes on
 *                 |                 |                                        ^
 *                 +-----------------+-> awaitingArchive -> sendingLastReport-+      it may not
 * ```
 */
import type { ShippingStatus } from '../../replica/index.ts'

/** The time in which the reports of replicas that were stopped together arrive. */
const settleMs = 50
/** After this long without progress, there is still time to say so within the ten seconds that Docker allows by default. */
const patienceMs = 5_000
/** An upload that hangs is given up within the 30 seconds that Kubernetes allows by default. */
const silenceMsMax = 15_000
/** A full backup may take as long as the platform is likely to allow. It counts from the call of `close`. */
const closingMsMax = 110_000

export interface LogPoint {
  readonly index: number
  readonly revision: number
}

type PeerStatus = ShippingStatus & { readonly id: number }

/** What a member sees at one moment. */
export interface View {
  readonly nowMs: number
  readonly selfId: number
  readonly isLeader: boolean
  readonly reachesLeader: boolean
  readonly isSoleVoter: boolean
  /** Undefined without `discover`, where members keep their disks and announce no stop. */
  readonly majority: Readonly<Record<'staysWithoutSelf' | 'dependsOnSelf' | 'hasLeft', boolean>> | undefined
  /** Whether this member may have acknowledged writes that are worth keeping. */
  readonly hasServed: boolean
  readonly applied: LogPoint
  readonly stage: ShippingStatus['stage']
  readonly hasChain: boolean
  /** The newest point that this member's own chains have shipped. */
  readonly shipped: LogPoint | undefined
  readonly peers: readonly PeerStatus[]
}

export type Phase =
  | { readonly name: 'serving' }
  | { readonly name: 'handingOver' }
  /** Another member will begin a chain. Until then, the archive should have as much as possible. */
  | { readonly name: 'shippingOwnChanges'; readonly sinceMs: number; readonly index: number }
  /** This member answers no more requests. `last` is the newest point that it may have acknowledged. */
  | { readonly name: 'awaitingArchive'; readonly sinceMs: number; readonly last: LogPoint }
  /** It lasts until the next poll, so that the report leaves before the links close. */
  | { readonly name: 'sendingLastReport'; readonly last: LogPoint }
  | { readonly name: 'done' }

export interface State {
  readonly phase: Phase
  /** When `close` was first called. */
  readonly closingSinceMs: number
  /** False once a close is without a handover. This member then only ships the changes of a chain that it has already. */
  readonly mayWait: boolean
  /** The newest point that any member is known to have shipped. */
  readonly shipped: LogPoint
  /** Whether this member or a peer needs the archive to be complete. */
  readonly isUrgent: boolean
  /** When this member last lacked nothing in the archive; when that or a new point was last seen; and when either, or a full backup. */
  readonly latestMs: { readonly complete: number; readonly progress: number; readonly activity: number }
  /** This member's attempts to begin a chain. Progress clears `hasFailed`. */
  readonly attempt: { readonly isUnderWay: boolean; readonly hasFailed: boolean; readonly retryAtMs: number }
  readonly hasWarned: boolean
}

export type Input =
  /** Time has passed, or a peer's status has changed. */
  | { readonly type: 'review'; readonly view: View }
  | { readonly type: 'close'; readonly nowMs: number }
  /** The handover is over. */
  | { readonly type: 'finish'; readonly view: View; readonly mayWait: boolean }
  /** A review that may also end a phase. Polls repeat from `finish` until `done`. */
  | { readonly type: 'poll'; readonly view: View }
  | { readonly type: 'chainBegun' }
  | { readonly type: 'chainFailed'; readonly retryAtMs: number }

export type Action =
  /** `beginChain` is answered by the input `chainBegun` or `chainFailed`. */
  | { readonly type: 'stopAnswering' | 'hurry' | 'beginChain' | 'endUnclaimedChain' }
  | { readonly type: 'report'; readonly status: ShippingStatus }
  | { readonly type: 'logMissing'; readonly message: string; readonly last: LogPoint; readonly shipped: LogPoint }

export interface Step {
  readonly state: State
  /** To be carried out in this order, before any other event of the member. */
  readonly actions: readonly Action[]
}

export const initialState: State = {
  phase: { name: 'serving' },
  closingSinceMs: Infinity,
  mayWait: true,
  shipped: { index: 0, revision: 0 },
  isUrgent: false,
  latestMs: { complete: 0, progress: 0, activity: 0 },
  attempt: { isUnderWay: false, hasFailed: false, retryAtMs: 0 },
  hasWarned: false,
}

export function step(state: State, input: Input): Step {
  if (state.phase.name === 'done') return to(state)
  switch (input.type) {
    case 'review':
      return review(state, input.view)
    case 'close':
      return to(closing(state, input.nowMs))
    case 'finish':
      return finish({ ...closing(state, input.view.nowMs), mayWait: state.mayWait && input.mayWait }, input.view)
    case 'poll':
      return poll(state, input.view)
    case 'chainBegun':
      return to({ ...state, attempt: { ...state.attempt, isUnderWay: false } })
    case 'chainFailed':
      return to({ ...state, attempt: { isUnderWay: false, hasFailed: true, retryAtMs: input.retryAtMs } })
  }
}

function to(state: State, ...actions: Action[]): Step {
  return { state, actions }
}

function andThen(first: Step, next: (state: State) => Step): Step {
  const { state, actions } = next(first.state)
  return to(state, ...first.actions, ...actions)
}

// ---- the phases of a stop

function closing(state: State, nowMs: number): State {
  return state.phase.name === 'serving' ? { ...state, phase: { name: 'handingOver' }, closingSinceMs: nowMs } : state
}

/** A second close joins the first, and can only shorten its wait. */
function finish(state: State, view: View): Step {
  if (lastOf(state) === undefined && mustShip(state, view)) return awaitArchive(state, view)
  if (state.phase.name !== 'handingOver') return to(state)
  return poll({ ...state, phase: { name: 'shippingOwnChanges', sinceMs: view.nowMs, index: view.applied.index } }, view)
}

function poll(state: State, view: View): Step {
  const { phase } = state
  if (phase.name === 'sendingLastReport') return conclude(state, view, phase.last)
  return andThen(review(state, view), (next) => {
    if (phase.name === 'shippingOwnChanges') {
      if (view.hasChain && next.shipped.index < phase.index && view.nowMs - phase.sinceMs < patienceMs)
        return to(next, { type: 'hurry' })
      return mustShip(next, view) ? awaitArchive(next, view) : done(next)
    }
    if (phase.name !== 'awaitingArchive' || keepsWaiting(next, view, phase.sinceMs)) return to(next)
    if (!next.mayWait || view.peers.length === 0) return conclude(next, view, phase.last)
    return to({ ...next, phase: { name: 'sendingLastReport', last: phase.last } })
  })
}

function mustShip({ mayWait }: State, view: View): boolean {
  return isLast(view) || (mayWait && view.majority !== undefined && (view.isLeader || !view.reachesLeader))
}

function awaitArchive(state: State, view: View): Step {
  if (!view.hasServed) return done(state)
  const phase: Phase = { name: 'awaitingArchive', sinceMs: view.nowMs, last: view.applied }
  const attempt = { ...state.attempt, hasFailed: false, retryAtMs: 0 }
  return andThen(to({ ...state, phase, attempt }, { type: 'stopAnswering' }), (next) => poll(next, view))
}

function keepsWaiting(state: State, view: View, sinceMs: number): boolean {
  const { hasChain, nowMs, peers } = view
  const isEarly = nowMs - sinceMs < patienceMs
  if (!state.mayWait) return isEarly && hasChain && isLacking(state, view)
  if (!isLacking(state, view)) return isEarly && hasChain && mayServePeers(state, view)
  const mayShipOurs = (peer: PeerStatus): boolean => isShipping(peer) || peer.neededIndex >= neededIndex(state, view)
  if (view.stage === 'unable' && !peers.some(mayShipOurs)) return false
  if (isRefused(state, view) || nowMs - state.latestMs.activity >= silenceMsMax) return false
  return isEarly || (isLast(view) && nowMs - state.closingSinceMs < closingMsMax)
}

/** Whether this member's chain can spare a peer a full backup. */
function mayServePeers({ shipped }: State, { applied, peers, reachesLeader }: View): boolean {
  const reachable = reachesLeader ? Infinity : applied.index
  return peers.some((peer) => peer.neededIndex > shipped.index && peer.neededIndex <= reachable)
}

function conclude(state: State, view: View, last: LogPoint): Step {
  const isMissing = isLast(view) && isLacking(state, view) && (state.mayWait || !view.peers.some(isShipping))
  if (!isMissing) return done(state)
  const message = 'stopping although the archive lacks the last writes: keep this data directory'
  return done(state, { type: 'logMissing', message, last, shipped: state.shipped })
}

function done(state: State, ...actions: Action[]): Step {
  return to({ ...state, phase: { name: 'done' } }, ...actions)
}

// ---- the review, which is the same in all phases

/** Exchanges reports with the peers, and ships whatever one of them or this member needs. */
function review(before: State, view: View): Step {
  const needed = neededIndex(before, view)
  const wanted = Math.max(needed, ...view.peers.map((peer) => peer.neededIndex))
  let state: State = { ...observe(before, view), isUrgent: wanted > 0 }
  const { shipped } = state
  const last = lastOf(state)
  const isServing = state.phase.name === 'serving'
  const lacks = isLacking(state, view)
  const isSettled = view.nowMs - state.latestMs.complete >= (view.peers.length > 0 ? settleMs : 0)
  const actions: Action[] = []
  if (!state.isUrgent && isServing) actions.push({ type: 'endUnclaimedChain' })
  if (wanted > shipped.index && (isSettled || last !== undefined || !lacks)) actions.push({ type: 'hurry' })
  if (lacks && isSettled && shouldBegin(state, view)) {
    state = { ...state, attempt: { ...state.attempt, isUnderWay: true } }
    actions.push({ type: 'beginChain' })
  }
  // A kill may come before this member gives up.
  if (lacks && !isServing && !state.hasWarned && isLast(view) && (isStalled(state, view) || isRefused(state, view))) {
    state = { ...state, hasWarned: true }
    const message = 'the archive lacks the last writes, and shipping makes no progress'
    actions.push({ type: 'logMissing', message, last: last ?? view.applied, shipped })
  }
  const status = {
    stage: view.stage,
    shippedIndex: shipped.index,
    shippedRevision: shipped.revision,
    neededIndex: needed,
  }
  return to(state, ...actions, { type: 'report', status })
}

function observe(state: State, view: View): State {
  const { nowMs, peers } = view
  let { shipped } = state
  const points = peers.map((peer) => ({ index: peer.shippedIndex, revision: peer.shippedRevision }))
  for (const point of [view.shipped ?? shipped, ...points]) if (point.index > shipped.index) shipped = point
  // The first review of a need may come long after the one before.
  const complete = neededIndex(state, view) <= shipped.index || !state.isUrgent ? nowMs : state.latestMs.complete
  const progress = complete === nowMs || shipped !== state.shipped ? nowMs : state.latestMs.progress
  const isActive = progress === nowMs || [view, ...peers].some(({ stage }) => stage === 'base')
  return {
    ...state,
    shipped,
    latestMs: { complete, progress, activity: isActive ? nowMs : state.latestMs.activity },
    attempt: progress === nowMs ? { ...state.attempt, hasFailed: false } : state.attempt,
  }
}

/** Of the members that need a chain, the one that has applied most begins it. */
function shouldBegin(state: State, view: View): boolean {
  const { attempt, mayWait } = state
  if (!mayWait || attempt.isUnderWay || view.nowMs < attempt.retryAtMs || view.stage === 'unable') return false
  if (isStalled(state, view)) return true
  const own = neededIndex(state, view)
  const goesFirst = (peer: PeerStatus): boolean =>
    isShipping(peer)
      ? view.reachesLeader || peer.neededIndex >= own
      : peer.stage === 'idle' && (peer.neededIndex > own || (peer.neededIndex === own && peer.id < view.selfId))
  return view.stage === 'idle' && !view.peers.some(goesFirst)
}

// ---- what follows from the state and the view

function lastOf({ phase }: State): LogPoint | undefined {
  return 'last' in phase ? phase.last : undefined
}

/** Without `discover`, only a sole voter knows that it is the last. */
function isLast({ isSoleVoter, majority }: View): boolean {
  return majority === undefined ? isSoleVoter : !majority.staysWithoutSelf
}

/** A member that is left behind without a majority ships too, since it may have acknowledged what the others never applied. */
function neededIndex(state: State, { applied, hasServed, majority }: View): number {
  const last = lastOf(state)
  if (last !== undefined) return last.index
  if (majority === undefined || !hasServed) return 0
  const isNeeded = majority.hasLeft || (state.phase.name !== 'serving' && majority.dependsOnSelf)
  return isNeeded ? applied.index : 0
}

function isLacking(state: State, view: View): boolean {
  return neededIndex(state, view) > state.shipped.index
}

function isStalled({ latestMs }: State, { nowMs }: View): boolean {
  return nowMs - latestMs.activity >= patienceMs
}

function isRefused({ attempt, latestMs }: State, { nowMs }: View): boolean {
  return attempt.hasFailed && !attempt.isUnderWay && nowMs - latestMs.progress >= patienceMs
}

function isShipping({ stage }: ShippingStatus): boolean {
  return stage === 'base' || stage === 'changes'
}
