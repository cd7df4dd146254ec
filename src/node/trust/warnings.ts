/** Warns of options with which a node runs, but shuts clients out or lets them do more than its operator may expect. */
import type { Logger } from '../../../base/index.ts'
import { parseAddress } from '../../../net/index.ts'
import type { Replica } from '../../replica/index.ts'
import { nameOf } from '../auth/user-name.ts'
import type { NodeOptions } from '../options.ts'
import type { NodeEncryption } from './encryption.ts'

type Options = Pick<NodeOptions, 'allowOrigin' | 'certFile' | 'insecure' | 'tls' | 'trustedCaUser'>

export function mayNeedWarnings({ allowOrigin, insecure, trustedCaUser }: Options): boolean {
  return allowOrigin !== undefined || insecure === true || trustedCaUser !== undefined
}

/** Call it when the node is ready: only then it knows its cluster's users, and whether that refuses plain text. */
export function warnOfTrustOptions(options: Options, encryption: NodeEncryption, replica: Replica): void {
  const { allowOrigin = [], certFile, insecure, tls, trustedCaUser } = options
  const { logger } = replica.ports
  const requiresTls = encryption.accepts() === 'never'
  if (requiresTls && allowOrigin.length > 0 && certFile === undefined) {
    logger.warn(
      { allowOrigin: allowOrigin.join(',') },
      'pages cannot connect: browsers do not know the certificates of this cluster. Give --cert-file, and let pages name wss://HOST:PORT',
    )
  }
  if (requiresTls && insecure === true && tls === undefined) {
    logger.warn({}, 'this cluster requires TLS, so the node takes no plain text in spite of --insecure')
  }
  if (trustedCaUser === undefined) return
  warnOfUser(trustedCaUser, replica, logger)
  const { host } = parseAddress(replica.options.address)
  if (certFile !== undefined && (encryption.named?.(host) ?? encryption.addressed(host, false)) === undefined) {
    logger.warn(
      { host },
      'clients that dial this host do not get --cert-file: check its names, and see --cert-by-address',
    )
  }
}

function warnOfUser(user: string, { group }: Replica, logger: Logger): void {
  const auth = group?.machine?.auth
  if (auth?.enabled !== true) return
  const access = auth.accessOf(nameOf(user))
  if (access === undefined) {
    logger.warn({ user }, '--trusted-ca-user names no user of this cluster, so its clients are denied everything')
  } else if (access.root && [...auth.users.keys()].some((name) => !name.includes('/') && !auth.accessOf(name)?.root)) {
    logger.warn(
      { user },
      'with --trusted-ca-user, a certificate may do everything even if it names a user with fewer rights',
    )
  }
}
