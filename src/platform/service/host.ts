/**
 * An app's interface to its process: environment variables, files, the default logger and termination signals. It keeps
 * `process` out of the app's own code.
 */
import { readFileSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { constants } from 'node:os'
import { NitroError, standardErrorLogger } from '../../../base/index.ts'
import { decodeInputSync } from '../../text/decoder.ts'
import type { Logger } from '../../../base/index.ts'

/** Signals that ask a process to end. */
const terminationSignals = ['SIGINT', 'SIGTERM'] as const
/** A second signal within this time is ignored: one Ctrl-C may arrive twice, from the terminal and again from npm. */
const echoMs = 100

export type Environment = Readonly<Record<string, string | undefined>>

export interface Host {
  readonly environment: Environment
  /** The default logger, for apps that are given none. */
  readonly logger: Logger
  /**
   * Reads a configuration file, or returns undefined if it does not exist. Throws if it exceeds `bytesMax` or can't be
   * read.
   */
  readFile(path: string, bytesMax: number): Promise<Uint8Array | undefined>
  /**
   * Calls `end` on the first termination signal. A second signal terminates the process immediately. Returns a function
   * that removes the handlers.
   */
  onEnd(end: (signal: string) => void): () => void
}

function isAbsent(error: unknown): boolean {
  return ['ENOENT', 'ENOTDIR'].includes(String((error as { readonly code?: unknown }).code))
}

/** Reads a text that belongs to the program's code. Returns undefined if it does not exist. */
export function readTextSync(path: string): string | undefined {
  try {
    return decodeInputSync(readFileSync(path), 'the file')
  } catch (error) {
    if (isAbsent(error)) return undefined
    throw error
  }
}

export const systemHost: Host = {
  logger: standardErrorLogger,
  get environment() {
    return process.env
  },
  async readFile(path, bytesMax) {
    try {
      const facts = await stat(path)
      if (!facts.isFile()) throw new NitroError('InvalidArgument', 'it is no file')
      if (facts.size > bytesMax) throw new NitroError('LimitExceeded', `it has more than ${bytesMax} bytes`)
      return await readFile(path)
    } catch (error) {
      if (isAbsent(error)) return undefined
      throw error
    }
  },
  onEnd(end) {
    let firstMs: number | undefined
    const take = (signal: (typeof terminationSignals)[number]): void => {
      const nowMs = performance.now()
      if (firstMs === undefined) {
        firstMs = nowMs
        return end(signal)
      }
      if (nowMs - firstMs < echoMs) return
      leave()
      // The kernel drops a signal that process 1 does not handle, and a container's command is that process.
      if (process.pid === 1 && process.listenerCount(signal) === 0) process.exit(128 + constants.signals[signal])
      process.kill(process.pid, signal)
    }
    const leave = (): void => terminationSignals.forEach((signal) => void process.off(signal, take))
    for (const signal of terminationSignals) process.on(signal, take)
    return leave
  },
}
