/** The rows of the calls that have no public method. Members, the client library and the command line make them. */
import type { CallRow } from './row.ts'

export const internalCalls = {
  // The handler checks the invite or the reservation of the joining node.
  join: { kind: 'change', privilege: 'nobody', pages: 'none', audit: ['name', 'address'], onLeader: true },
  // A client that signs has no login, and needs this call to verify anything.
  memberHistory: { kind: 'read', privilege: 'nobody', pages: 'all', audit: false, onLeader: false },

  // These calls log a connection in.
  'auth.authenticate': { kind: 'read', privilege: 'nobody', pages: 'all', audit: false, onLeader: false },
  'auth.login': { kind: 'read', privilege: 'nobody', pages: 'all', audit: false, onLeader: false },
  'auth.challenge': { kind: 'read', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },
  'auth.owner': { kind: 'change', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },

  // These calls enrol a device and log it in, so that it needs no access by HTTP.
  'auth.deviceChallenge': { kind: 'read', privilege: 'nobody', pages: 'all', audit: false, onLeader: false },
  'auth.deviceLogin': { kind: 'change', privilege: 'nobody', pages: 'all', audit: false, onLeader: false },
  'auth.deviceSigns': { kind: 'change', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },
  'auth.deviceAdd': { kind: 'change', privilege: 'nobody', pages: 'all', audit: false, onLeader: false },

  // These calls manage the logins of a connection that many users share.
  'auth.enter': { kind: 'read', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },
  'auth.leave': { kind: 'read', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },
  'auth.lapsed': { kind: 'read', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },

  // The handlers of these calls check the invite, the caller's certificate, or the user's key.
  'trust.enter': { kind: 'change', privilege: 'nobody', pages: 'writable', audit: ['number'], onLeader: false },
  'trust.renew': { kind: 'change', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },
  'trust.certify': { kind: 'change', privilege: 'nobody', pages: 'writable', audit: ['user'], onLeader: false },
  'trust.addKey': { kind: 'change', privilege: 'nobody', pages: 'writable', audit: [], onLeader: false },
  'trust.revocations': { kind: 'read', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },

  // The answers to these calls are public.
  'trust.signing': { kind: 'read', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },
  'trust.authorities': { kind: 'read', privilege: 'nobody', pages: 'writable', audit: false, onLeader: false },

  // These calls rotate the authority.
  'trust.rotation': { kind: 'read', privilege: 'root', pages: 'writable', audit: false, onLeader: false },
  'trust.rotate': { kind: 'change', privilege: 'root', pages: 'writable', audit: [], onLeader: false },
  'trust.switchAuthority': { kind: 'change', privilege: 'root', pages: 'writable', audit: ['force'], onLeader: false },
  'trust.retireAuthority': { kind: 'change', privilege: 'root', pages: 'writable', audit: [], onLeader: false },
} as const satisfies Readonly<Record<string, CallRow>>
