/**
 * Implements `node.trust` (invites, revocation, TLS enforcement) for a node in this process, and audits its changes.
 */
import { checkLocalRequest, inviteRules } from '../../api/codec.ts'
import type { Engine, Trust } from '../../api/index.ts'
import { deedOf } from '../admin/acts.ts'
import type { During } from '../admin/acts.ts'
import type { TrustService } from './service.ts'

/** `by` is the engine of the caller. */
export function localTrust(service: TrustService, by: Engine, during: During): Trust {
  return {
    async status(options) {
      checkLocalRequest(options, 'status')
      return service.status()
    },
    async invite(options) {
      inviteRules.check(options, 'invite')
      const deed = deedOf('trust.invite', { user: options.user, service: options.service, role: options.role })
      return during(deed, () => service.invite(by, options))
    },
    async invites(options) {
      checkLocalRequest(options, 'invites')
      return service.invites()
    },
    async revoke(what, options) {
      checkLocalRequest(options, 'revoke')
      return during(deedOf('trust.revoke', { name: what }), () => service.revoke(by, what, options))
    },
    async replaceAuthority(options) {
      checkLocalRequest(options, 'replaceAuthority')
      return during(deedOf('trust.replaceAuthority', {}), () => service.replaceAuthority(options))
    },
    async require(required, options) {
      checkLocalRequest(options, 'require')
      return during(deedOf('trust.require', { required }), () => service.require(by, required, options))
    },
  }
}
