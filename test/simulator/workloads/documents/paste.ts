/** The simulator's operation for updates in parts. Its parts are far shorter than those of real clients. */
import { NitroError, isNitroError, utf8 } from '../../../../base/index.ts'
import type { Engine } from '../../../../src/api/index.ts'
import { DocumentLog, openState } from '../../../../src/documents/index.ts'
import { markChange } from '../../checkers/documents/change-markers.ts'
import { documentNames } from './writer.ts'
import type { DocumentWriter } from './writer.ts'

/** Reads a document, and merges a value of several parts into it. Now and then the writer vanishes before the last step. */
export async function paste(writer: DocumentWriter, partBytes: number): Promise<void> {
  const { client, connection, name: by, world } = writer
  const { random } = world
  const document = random.pick(documentNames)
  const abandons = random.chance(0.15)
  const log = new DocumentLog(abandons ? withoutEnd(connection.engine) : connection.engine, partBytes)
  const options = { timeoutMs: 4_000 }
  const state = await writer.attempt(() => log.read(document, 0, options))
  if (state === undefined) return
  const doc = openState(state, { replica: random.u32(), wallMs: () => client.life.clock.wallMs() })
  world.checkers.once.check(`${document} at ${state.revision}, as ${by} read it`, doc)
  const change = writer.number()
  const update = doc.transact(() => {
    doc.register('image').set(change.padEnd(Math.floor(random.between(1, 4) * partBytes), '.'))
    markChange(doc, change)
  }) as Uint8Array
  const args = { key: utf8(document), created: state.created, fresh: 0, only: 0, lease: 0, update }
  const merged = await writer.attempt(() => log.merge(args, options).catch(ignoreOutdated))
  if (abandons) world.coverage.hit('document: upload abandoned')
  if (merged === undefined) return
  world.coverage.hit('document: merged in parts')
  world.tell({ kind: 'change anchored', by, document, created: merged.created, change })
}

/** The document was folded past the version that was read, or the writer's clock is ahead. A real client would rebase. */
function ignoreOutdated(error: unknown): undefined {
  const isAhead = isNitroError(error, 'InvalidArgument') && error.details['reason'] === 'ahead'
  if (!isAhead && !isNitroError(error, 'HistoryCompacted')) throw error
}

/** An engine that neither finishes nor discards an upload. */
function withoutEnd(engine: Engine): Engine {
  return {
    command: (program, method, ...rest) =>
      method === 'finish' || method === 'discard'
        ? Promise.reject(new NitroError('Unavailable', 'the writer is gone'))
        : engine.command(program, method, ...rest),
    query: (...args) => engine.query(...args),
    watch: (...args) => engine.watch(...args),
  }
}
