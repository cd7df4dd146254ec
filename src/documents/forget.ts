/** Implements `forgetDoc`: asks the cluster to discard a document's whole edit history now, and waits until it has. */
import { ByteReader, NitroError, fromLatin1, isNitroError } from '../../base/index.ts'
import { encodeDocumentKey } from '../../execution/format/document-codec.ts'
import type { RequestOptions } from '../api/index.ts'
import { Pacer } from '../waiting/index.ts'
import { DocumentWatcher } from './watcher.ts'
import type { DocumentLog } from './log.ts'
import { within } from './retry.ts'
import type { DocumentPorts } from './sender.ts'

/** Without `timeoutMs`, a fold may take this much longer than other requests for each MiB of the document. */
const foldMsPerMebibyte = 4_000

/** Resolves when the fold is in the log. */
export async function forget(
  log: DocumentLog,
  ports: DocumentPorts,
  name: string,
  options: RequestOptions = {},
): Promise<{ readonly revision: number }> {
  const { engine } = log
  const answer = await engine.command('nitro documents', 'hold', encodeDocumentKey(fromLatin1(name)), options)
  const held = new ByteReader(answer).uint()
  let watcher: DocumentWatcher | undefined
  const released = new Promise<number>((resolve, reject) => {
    const ignore = (): void => undefined
    watcher = new DocumentWatcher(engine, name, new Pacer(ports), {
      merged: ignore,
      created: ignore,
      reached: ignore,
      deleted: resolve,
      released: resolve,
      behind: () => resolve(held),
      ended: reject,
    })
    watcher.follow(held)
  })
  try {
    const { timeoutMs = ports.defaultTimeoutMs ?? 10_000, signal } = options
    const revision = await within(ports, timeoutMs, signal, released).catch(async (error: unknown) => {
      if (options.timeoutMs !== undefined || !isNitroError(error, 'Timeout')) throw error
      const { base, updates } = await log.read(name, 0, options)
      const bytes = updates.reduce((sum, { update }) => sum + update.length, base?.document.length ?? 0)
      return within(ports, foldMsPerMebibyte * Math.floor(bytes / 2 ** 20), signal, released)
    })
    const { updates } = await log.read(name, 0, options)
    if (updates.some((update) => update.revision <= held)) throw notForgotten()
    return { revision }
  } finally {
    watcher?.close()
  }
}

/** The cluster gave up, for example because the document is too large without its history, too. */
function notForgotten(): NitroError {
  const message = 'the history of the document could not be discarded; see the log output of the leader'
  return new NitroError('Unavailable', message, { executed: 'no' })
}
