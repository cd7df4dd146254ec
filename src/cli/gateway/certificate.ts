/** Loads and periodically reloads the TLS certificate that a gateway presents to browsers (`--cert-file`). */
import { readFile } from 'node:fs/promises'
import { NitroError, silentLogger } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { Certificate } from '../../platform/gateway/http/index.ts'
import { OperatorCertificates } from '../../node/trust/operator-certificates.ts'
import { homePath } from '../../server/index.ts'
import type { CliContext } from '../context.ts'

/**
 * Reads the files, and rereads them until `end` resolves. Returns a getter for the current certificate, or undefined if
 * no file is given. Throws `InvalidArgument` if the first read fails; after a later failure the last valid certificate
 * stays in use.
 */
export async function watchCertificate(
  { clock, scheduler }: CliContext,
  logger: Logger,
  { certFile, keyFile }: { readonly certFile?: string; readonly keyFile?: string },
  end: Promise<unknown>,
): Promise<(() => Certificate) | undefined> {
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
  const options = {
    certFile: homePath(certFile),
    keyFile: keyFile === undefined ? undefined : homePath(keyFile),
    files: { readFile },
    scheduler,
    wallMs: () => clock.wallMs(),
    logger: first,
  }
  const certificates = new OperatorCertificates(options)
  await certificates.read()
  const { pair } = certificates
  if (pair === undefined) throw new NitroError('InvalidArgument', `--cert-file: ${why}`)
  options.logger = logger
  certificates.reloadUntil(end)
  return () => certificates.pair ?? pair
}
