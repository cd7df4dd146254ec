/**
 * Warns when a node allows web origins but requires TLS without a certificate that browsers trust, so that no page
 * could connect.
 */
import type { Logger } from '../../../base/index.ts'
import type { NodeOptions } from '../options.ts'
import type { NodeEncryption } from './encryption.ts'

/** Call it when the node is ready: only then it knows whether its cluster refuses plain text. */
export function warnIfBrowsersBlocked(
  { allowOrigin = [], certFile }: Pick<NodeOptions, 'allowOrigin' | 'certFile'>,
  encryption: NodeEncryption,
  logger: Logger,
): void {
  if (allowOrigin.length === 0 || certFile !== undefined || encryption.accepts() !== 'never') return
  logger.warn(
    { allowOrigin: allowOrigin.join(',') },
    'pages cannot connect: browsers do not know the certificates of this cluster. Give --cert-file, and let pages name wss://HOST:PORT',
  )
}
