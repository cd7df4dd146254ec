/** The Trust interface of a node in this process. */
import type { Engine, Trust } from '../../api/index.ts'
import { deedOf } from '../admin/acts.ts'
import type { During } from '../admin/acts.ts'
import type { TrustService } from './service.ts'

/** `by` sends commands for whoever uses the interface. */
export function localTrust(service: TrustService, by: Engine, during: During): Trust {
  return {
    status: () => service.status(),
    invite: (options) =>
      during(deedOf('trust.invite', { user: options.user, service: options.service, role: options.role }), () =>
        service.invite(by, options),
      ),
    invites: async () => service.invites(),
    revoke: (what, options) => during(deedOf('trust.revoke', { name: what }), () => service.revoke(by, what, options)),
    replaceAuthority: (options) =>
      during(deedOf('trust.replaceAuthority', {}), () => service.replaceAuthority(options)),
    require: (required, options) =>
      during(deedOf('trust.require', { required }), () => service.require(by, required, options)),
  }
}
