/**
 * The handlers of the built-in draws program (the random beacon): request a draw, store its signature, and run the
 * rounds of key generation. Late or duplicate statements of members have no effect. On BFT, a statement counts only in a
 * batch of its author, and `../draws/schedule.ts` does the leader's part.
 */
import { NitroError, emptyBytes } from '../../base/index.ts'
import type { ByteReader, Fields } from '../../base/index.ts'
import { ceremonyOf, keyOf } from '../draws/ceremony.ts'
import type { Ceremony, Round } from '../draws/ceremony.ts'
import type { Draws } from '../draws/draws.ts'
import { startRound, endPhase, recordMessage, requestRound } from '../draws/rounds.ts'
import { advance, dueMs, grantRound, orderNewKey, rescheduled, voteForNewKey } from '../draws/schedule.ts'
import type { ClusterFacts } from '../draws/schedule.ts'
import { drawnKey, statementFields, statements } from '../format/draw-codec.ts'
import { readClusterId } from '../format/member-table.ts'
import { okResult } from '../format/result.ts'
import type { Makers } from '../fuel/makers.ts'
import type { Leases } from '../leases/leases.ts'
import type { Space } from '../space/space.ts'

interface RoundParts {
  readonly draws: Draws
  readonly leases: Pick<Leases, 'logTime'>
  readonly makers: Makers
}

interface DrawContext extends RoundParts {
  readonly configuration: () => Uint8Array
  readonly space: Space
}

export function draw({ draws, makers, space }: DrawContext, args: ByteReader): Uint8Array {
  const name = drawnKey(args.rest())
  if (!draws.has(name)) space.growth()?.record(name.length, 1).check()
  if (makers.areRequired) draws.addFrom(makers, name)
  else draws.add(name)
  return okResult(emptyBytes)
}

export function settle({ draws }: DrawContext, args: ByteReader): Uint8Array {
  draws.settle(statements.settle(statementFields(args.rest())))
  return okResult(emptyBytes)
}

/** On BFT, a statement with the field `replaces` is a vote for replacing the key of that number. */
export function wantRound(context: DrawContext, args: ByteReader): Uint8Array {
  return applyStatement(context, args, (ceremony, fields, by) => {
    if (!context.makers.areRequired) return requestRound(ceremony, by, statements.want(fields))
    const facts = factsOf(context, context.configuration())
    if (fields.has('replaces')) return voteForNewKey(ceremony, by, fields.count('replaces'), facts)
    return grantRound(ceremony, by, statements.want(fields), facts)
  })
}

export function beginRound(context: DrawContext, args: ByteReader): Uint8Array {
  return applyStatement(context, args, (ceremony, fields) => startRound(ceremony, statements.begin(fields)))
}

export function speak(context: DrawContext, args: ByteReader): Uint8Array {
  return applyStatement(context, args, (ceremony, fields, by) => {
    if (!isCurrent(ceremony, fields)) return ceremony
    const next = recordMessage(ceremony, by, (round) => withStatement(round, fields))
    if (!context.makers.areRequired) return next
    const facts = factsOf(context, context.configuration())
    // A restored cluster must not go on with a round from the backup.
    return ceremonyOf(ceremony, facts.cluster) === ceremony ? rescheduled(ceremony, next, facts) : ceremony
  })
}

export function closePhase(context: DrawContext, args: ByteReader): Uint8Array {
  return applyStatement(context, args, (ceremony, fields) =>
    isCurrent(ceremony, fields) ? endPhase(ceremony) : ceremony,
  )
}

function applyStatement(
  { draws, makers }: DrawContext,
  args: ByteReader,
  next: (ceremony: Ceremony, fields: Fields, by: number) => Ceremony,
): Uint8Array {
  const fields = statementFields(args.rest())
  const by = fields.count('by')
  if (makers.areRequired && by !== makers.current)
    throw new NitroError('PermissionDenied', 'a member may make statements about draws only in its own name')
  draws.change(next(draws.ceremony, fields, by))
  return okResult(emptyBytes)
}

/** On BFT, at the start of each entry: begins a round or ends a phase, if that is due. Throws `StateDamaged`. */
export function advanceRounds(parts: RoundParts, configuration: Uint8Array): void {
  const { ceremony } = parts.draws
  if (ceremony.schedule !== undefined) parts.draws.change(advance(ceremony, factsOf(parts, configuration)))
}

/** On BFT, between entries: replaces the key, as a signed change of the operators orders. Throws `StateDamaged`. */
export function renewDrawKey(parts: RoundParts, configuration: Uint8Array): void {
  parts.draws.change(orderNewKey(parts.draws.ceremony, factsOf(parts, configuration)))
}

/** The log time at which {@link advanceRounds} has something to do. */
export function roundsDueMs(parts: RoundParts, configuration: Uint8Array): number {
  const ceremony = parts.draws.ceremonyInMemory
  return ceremony?.schedule === undefined ? Infinity : dueMs(ceremony, factsOf(parts, configuration))
}

function factsOf({ leases, makers }: RoundParts, configuration: Uint8Array): ClusterFacts {
  const members = makers.members.map(({ id }) => id).toSorted((a, b) => a - b)
  return { cluster: readClusterId(configuration), members, logTime: leases.logTime }
}

/** Whether a statement is about the present phase of the present round. */
function isCurrent(ceremony: Ceremony, fields: Fields): boolean {
  return fields.count('round') === ceremony.rounds && fields.text('phase') === ceremony.round?.phase
}

function withStatement(round: Round, fields: Fields): Partial<Round> {
  switch (round.phase) {
    case 'enter':
      return { entries: [...round.entries, statements.enter(fields)] }
    case 'deal':
      return { dealings: [...round.dealings, statements.deal(fields)] }
    case 'judge':
    case 'rejudge':
      return { verdicts: [...round.verdicts, statements.judge(fields)] }
    case 'reveal':
      return { revealed: [...round.revealed, statements.reveal(fields)] }
    case 'hold':
      return { held: [...round.held, statements.hold(fields)] }
  }
}

/** Answers with the public key, or with nothing while there is none. Only a verified read gets this answer as it is. */
export function drawKey({ configuration, draws }: DrawContext): Uint8Array {
  const { shared } = ceremonyOf(draws.ceremony, readClusterId(configuration()))
  return okResult(shared === null ? emptyBytes : keyOf(shared))
}

/** Answers with the proof of a name, or with nothing while the draw is pending. Throws `NotFound`. */
export function drawnValue({ draws }: DrawContext, args: Uint8Array): Uint8Array {
  const name = drawnKey(args)
  if (!draws.has(name)) throw new NitroError('NotFound', '')
  return okResult(draws.proofOf(name) ?? emptyBytes)
}
