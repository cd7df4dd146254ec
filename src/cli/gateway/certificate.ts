/** The certificate that a gateway shows to browsers. */
import { readFile } from 'node:fs/promises'
import { NitroError, silentLogger } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { Certificate } from '../../platform/gateway/http/index.ts'
import { OperatorCertificates } from '../../node/trust/operator.ts'
import { homePath } from '../../server/index.ts'
import type { CliContext } from '../context.ts'

/**
 * Reads the files, and again and again until `end`. Undefined if none is named. Throws `InvalidArgument` if they are not good at first;
 * later the last good ones count.
 */
export async function keepCertificate(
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
