/** Loads and reloads the TLS certificates of a gateway (`--cert-file`, `--cert-dir`), and chooses one for each host. */
import { readFile } from 'node:fs/promises'
import { NitroError, silentLogger } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { OperatorPair } from '../../identity/index.ts'
import type { Certificate, Certificates } from '../../platform/gateway/http/index.ts'
import { OperatorCertificates, reloadUntil } from '../../node/trust/operator-certificates.ts'
import type { OperatorOptions } from '../../node/trust/operator-certificates.ts'
import { homePath } from '../../server/index.ts'
import type { CliContext } from '../context.ts'
import { CertificateDirectory } from './certificate-directory.ts'

export interface CertificateFlags {
  readonly certFile?: string
  readonly keyFile?: string
  readonly certDir?: string
}

/**
 * Reads the files, and rereads them until `end` resolves. Returns undefined if none are given. Throws `InvalidArgument`
 * if the first read finds no certificate; after a later failure the last valid ones stay in use.
 */
export async function watchCertificates(
  { clock, scheduler }: Pick<CliContext, 'clock' | 'scheduler'>,
  logger: Logger,
  flags: CertificateFlags,
  end: Promise<unknown>,
): Promise<Certificates | undefined> {
  const { certDir } = flags
  const options = { files: { readFile }, scheduler, wallMs: () => clock.wallMs(), logger }
  const file = await loadFile(flags, options)
  const directory = certDir === undefined ? undefined : new CertificateDirectory(homePath(certDir), options)
  if (file === undefined && directory === undefined) return undefined
  if ((await directory?.read()) === false) throw new NitroError('InvalidArgument', `--cert-dir: cannot list ${certDir}`)
  const choose = (): Certificates | undefined => chooserOf(file?.pair, directory?.pairs ?? [], options.wallMs)
  const first = choose()
  if (first === undefined) {
    const expected = 'fullchain.pem and privkey.pem, or NAME.crt and NAME.key, in it or in its subdirectories'
    throw new NitroError('InvalidArgument', `--cert-dir: ${certDir} has no valid certificate; expected ${expected}`)
  }
  let current = first
  reloadUntil(scheduler, end, async () => {
    await Promise.all([file?.read(), directory?.read()])
    current = choose() ?? current
  })
  return (host) => current(host)
}

async function loadFile(
  { certFile, keyFile }: CertificateFlags,
  common: OperatorOptions,
): Promise<OperatorCertificates | undefined> {
  if (certFile === undefined) {
    if (keyFile !== undefined) throw new NitroError('InvalidArgument', '--key-file goes with --cert-file')
    return undefined
  }
  let why = ''
  const first: Logger = {
    ...silentLogger,
    warn: ({ reason }) => {
      why = String(reason)
    },
  }
  const options = { ...common, certFile: homePath(certFile), keyFile: homePath(keyFile ?? certFile), logger: first }
  const file = new OperatorCertificates(options)
  await file.read()
  if (file.pair === undefined) throw new NitroError('InvalidArgument', `--cert-file: ${why}`)
  options.logger = common.logger
  return file
}

/**
 * Prefers a certificate that has not expired, then an exact name to a wildcard, then the later expiry. Returns undefined
 * if there is no certificate at all.
 */
function chooserOf(
  own: OperatorPair | undefined,
  others: readonly OperatorPair[],
  wallMs: () => number,
): Certificates | undefined {
  const [first] = others
  // The dashboard answers to the names of the default certificate, so the domain of a website must not be among them.
  const fallback: Certificate | undefined = own ?? (first && { ...first, covers: () => false })
  if (fallback === undefined) return undefined
  const byName = new Map<string, OperatorPair[]>()
  for (const pair of (own === undefined ? others : [own, ...others]).toSorted((a, b) => b.endMs - a.endMs)) {
    for (const name of pair.names) byName.set(name, [...(byName.get(name) ?? []), pair])
  }
  const isValid = ({ endMs }: OperatorPair): boolean => endMs >= wallMs()
  return (host = '') => {
    const name = host.toLowerCase().replace(/\.$/, '')
    const fitting = [name, name.replace(/^[^.]+/, '*')].map((one) => byName.get(one) ?? [])
    const [best, ...rest] = fitting.find((pairs) => pairs.some(isValid)) ?? fitting.flat()
    if (best === undefined) return fallback
    const alternative = rest.find((pair) => isValid(pair) && pair.keyType !== best.keyType)
    return alternative === undefined ? best : combined(best, alternative)
  }
}

const combinations = new WeakMap<OperatorPair, WeakMap<OperatorPair, Certificate>>()

/** Returns the same object for the same pairs, because a listener builds a TLS context for each new one. */
function combined(best: OperatorPair, alternative: OperatorPair): Certificate {
  const known = combinations.get(best) ?? new WeakMap<OperatorPair, Certificate>()
  const both = known.get(alternative) ?? { ...best, alternative }
  combinations.set(best, known.set(alternative, both))
  return both
}
