/** The built-in draws program. A statement that comes late, or twice, changes nothing. */
import { NitroError, emptyBytes } from '../../base/index.ts'
import type { Fields } from '../../base/index.ts'
import type { Ceremony } from '../draws/ceremony.ts'
import type { Draws } from '../draws/draws.ts'
import { begun, closed, heard, wanted } from '../draws/rounds.ts'
import { drawMethods } from '../format/command.ts'
import { drawnKey, statementFields, statements } from '../format/draw-codec.ts'
import { okResult } from '../format/result.ts'

/** Applies a draws method. */
export function runDraws(draws: Draws, method: number, args: Uint8Array): Uint8Array {
  if (method === drawMethods.draw) draws.add(drawnKey(args))
  else if (method === drawMethods.settle) draws.settle(statements.settle(statementFields(args)))
  else draws.change(stated(draws.ceremony, method, statementFields(args)))
  return okResult(emptyBytes)
}

function stated(ceremony: Ceremony, method: number, fields: Fields): Ceremony {
  const by = fields.count('by')
  if (method === drawMethods.want) return wanted(ceremony, by, statements.want(fields))
  if (method === drawMethods.begin) return begun(ceremony, statements.begin(fields))
  const phase = ceremony.round?.phase
  if (fields.count('round') !== ceremony.rounds || fields.text('phase') !== phase) return ceremony
  if (method === drawMethods.close) return closed(ceremony)
  return heard(ceremony, by, (round) => {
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
  })
}

/**
 * Answers `value` with the proof of a name, or with nothing while it waits, and `key` with nothing: the node that asks knows which cluster
 * it is of. Undefined for other methods.
 */
export function queryDraws(draws: Draws, method: string, args: Uint8Array): Uint8Array | undefined {
  if (method === 'key') return okResult(emptyBytes)
  if (method !== 'value') return undefined
  const name = drawnKey(args)
  if (!draws.has(name)) throw new NitroError('NotFound', '')
  return okResult(draws.proofOf(name) ?? emptyBytes)
}
