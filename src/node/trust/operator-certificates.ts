/**
 * Loads and reloads the TLS certificate and the trusted authorities that the operator supplies as files. The files are
 * polled, because in containers they are symbolic links that get swapped, which file watchers miss.
 */
import { NitroError, messageOf } from '../../../base/index.ts'
import type { Files, Logger, Scheduler, Timer } from '../../../base/index.ts'
import { isCutOff, readOperatorAuthorities, readOperatorPair } from '../../identity/index.ts'
import type { OperatorPair } from '../../identity/index.ts'
import { decodeInput } from '../../text/index.ts'

/** Paths of PEM files. Without `keyFile`, the key is read from `certFile`. */
export interface OperatorPaths {
  readonly certFile?: string | undefined
  readonly keyFile?: string | undefined
  readonly trustedCaFile?: string | undefined
}

export interface OperatorOptions extends OperatorPaths {
  readonly files: Pick<Files, 'readFile'>
  readonly scheduler: Scheduler
  readonly wallMs: () => number
  readonly logger: Logger
}

const readAgainMs = 10_000

/** The result of the last attempt to load a set of files. */
interface Source {
  /** Their content at the last read; undefined before the first. */
  content: string | undefined
  /** The logged reason for which they were rejected; undefined if they were loaded. */
  reason: string | undefined
}

export class OperatorCertificates {
  /** The certificate for clients that request one of its host names. Undefined until a valid one has been loaded. */
  pair: OperatorPair | undefined
  /** Certificates of authorities, PEM. */
  authorities: readonly string[] = []
  /** Called when a new certificate or list of authorities has been loaded. */
  changed: () => void = () => undefined
  private readonly options: OperatorOptions
  private readonly own: Source = { content: undefined, reason: undefined }
  private readonly trusted: Source = { content: undefined, reason: undefined }

  constructor(options: OperatorOptions) {
    this.options = options
  }

  /** Reads the files again every 10 s until `end` resolves. */
  reloadUntil(end: Promise<unknown>): void {
    reloadUntil(this.options.scheduler, end, () => this.read())
  }

  /** Reads the files once. Never rejects: failures are logged, once per cause. */
  async read(): Promise<void> {
    const { certFile, keyFile = certFile, trustedCaFile, wallMs } = this.options
    if (certFile !== undefined && keyFile !== undefined) {
      const hasEnded = this.pair !== undefined && this.pair.endMs < wallMs()
      await this.load(this.own, [...new Set([certFile, keyFile])], hasEnded, async (contents) => {
        const pair = await readOperatorPair(contents, wallMs())
        // The certificate may be whole while its intermediates are missing, without which clients reject it.
        if (this.pair !== undefined && contents.some(isCutOff)) {
          throw new NitroError('CertificateInvalid', 'a file is only half written')
        }
        this.pair = pair
      })
    }
    if (trustedCaFile === undefined) return
    await this.load(this.trusted, [trustedCaFile], false, async (contents) => {
      this.authorities = readOperatorAuthorities(contents)
    })
  }

  /** Throws `InvalidArgument` if the last read has rejected a file. */
  checkLoaded(): void {
    const { certFile, trustedCaFile } = this.options
    const [path, { reason }] = this.own.reason === undefined ? [trustedCaFile, this.trusted] : [certFile, this.own]
    if (reason !== undefined) throw new NitroError('InvalidArgument', `cannot use ${path}: ${reason}`)
  }

  private async load(
    source: Source,
    paths: readonly string[],
    hasEnded: boolean,
    take: (contents: readonly string[]) => Promise<void>,
  ): Promise<void> {
    const { files, logger } = this.options
    const names = paths.join(' and ')
    try {
      const contents = await Promise.all(paths.map((path) => contentOf(files, path)))
      const content = contents.join('\0')
      // Rejected files are retried even if unchanged, because a certificate may have become valid meanwhile.
      if (content === source.content && source.reason === undefined && !hasEnded) return
      source.content = content
      await take(contents)
      source.reason = undefined
      logger.info({ files: names }, 'loaded the certificate files')
      this.changed()
    } catch (error) {
      const reason = messageOf(error)
      if (reason === source.reason) return
      source.reason = reason
      logger.warn({ files: names, reason }, 'could not load the certificate files; any previous ones stay in use')
    }
  }
}

/** Calls `read`, which must not reject, every 10 s until `end` resolves. */
export function reloadUntil(scheduler: Scheduler, end: Promise<unknown>, read: () => Promise<void>): void {
  let timer: Timer | undefined
  const next = (): void => {
    timer = scheduler.after(readAgainMs, () => void read().then(() => timer && next()))
  }
  next()
  void end.then(() => {
    timer?.cancel()
    timer = undefined
  })
}

async function contentOf(files: OperatorOptions['files'], path: string): Promise<string> {
  const content = await files.readFile(path)
  if (content === undefined) throw new NitroError('NotFound', `there is no file ${path}`)
  return decodeInput(content, path)
}
