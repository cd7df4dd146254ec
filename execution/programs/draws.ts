/**
 * The handlers of the built-in draws program (the random beacon): request a draw, store its signature, and run the
 * rounds of key generation. Late or duplicate statements of members have no effect.
 */
import { NitroError, emptyBytes } from '../../base/index.ts'
import type { ByteReader, Fields } from '../../base/index.ts'
import type { Ceremony, Round } from '../draws/ceremony.ts'
import type { Draws } from '../draws/draws.ts'
import { startRound, endPhase, recordMessage, requestRound } from '../draws/rounds.ts'
import { drawnKey, statementFields, statements } from '../format/draw-codec.ts'
import { okResult } from '../format/result.ts'
import type { Space } from '../space/space.ts'

interface DrawContext {
  readonly draws: Draws
  readonly space: Space
}

export function draw({ draws, space }: DrawContext, args: ByteReader): Uint8Array {
  const name = drawnKey(args.rest())
  if (!draws.has(name)) space.growth()?.record(name.length, 1).check()
  draws.add(name)
  return okResult(emptyBytes)
}

export function settle({ draws }: DrawContext, args: ByteReader): Uint8Array {
  draws.settle(statements.settle(statementFields(args.rest())))
  return okResult(emptyBytes)
}

export function wantRound({ draws }: DrawContext, args: ByteReader): Uint8Array {
  return applyStatement(draws, args, (ceremony, fields, by) => requestRound(ceremony, by, statements.want(fields)))
}

export function beginRound({ draws }: DrawContext, args: ByteReader): Uint8Array {
  return applyStatement(draws, args, (ceremony, fields) => startRound(ceremony, statements.begin(fields)))
}

export function speak({ draws }: DrawContext, args: ByteReader): Uint8Array {
  return applyStatement(draws, args, (ceremony, fields, by) =>
    isCurrent(ceremony, fields) ? recordMessage(ceremony, by, (round) => withStatement(round, fields)) : ceremony,
  )
}

export function closePhase({ draws }: DrawContext, args: ByteReader): Uint8Array {
  return applyStatement(draws, args, (ceremony, fields) =>
    isCurrent(ceremony, fields) ? endPhase(ceremony) : ceremony,
  )
}

function applyStatement(
  draws: Draws,
  args: ByteReader,
  next: (ceremony: Ceremony, fields: Fields, by: number) => Ceremony,
): Uint8Array {
  const fields = statementFields(args.rest())
  draws.change(next(draws.ceremony, fields, fields.count('by')))
  return okResult(emptyBytes)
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

/** Answers with nothing. The member that was asked adds the key, since it knows which cluster it belongs to. */
export function drawKey(): Uint8Array {
  return okResult(emptyBytes)
}

/** Answers with the proof of a name, or with nothing while the draw is pending. Throws `NotFound`. */
export function drawnValue({ draws }: DrawContext, args: Uint8Array): Uint8Array {
  const name = drawnKey(args)
  if (!draws.has(name)) throw new NitroError('NotFound', '')
  return okResult(draws.proofOf(name) ?? emptyBytes)
}
