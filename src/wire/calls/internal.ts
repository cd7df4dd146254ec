/** The rows of the calls that have no public method. Members, the client library and the command line make them. */
import type { CallRow } from './row.ts'

const anybody = { privilege: 'nobody', checkedBy: 'handler' } as const
/** The caller needs no right, but its certificate must still be valid. */
const holder = { privilege: 'nobody', checkedBy: 'cluster' } as const
const root = { privilege: 'root', checkedBy: 'cluster' } as const

export const internalCalls = {
  // The handler checks the invite or the reservation of the joining node.
  join: { kind: 'change', ...anybody, pages: 'none', audit: ['name', 'address'], onLeader: true },
  // A client that signs has no login, and needs this call to verify anything.
  memberHistory: { kind: 'read', ...anybody, pages: 'all', audit: false, onLeader: false },

  // These calls log a connection in.
  'auth.authenticate': { kind: 'read', ...anybody, pages: 'all', audit: false, onLeader: false },
  'auth.login': { kind: 'read', ...anybody, pages: 'all', audit: false, onLeader: false },
  'auth.challenge': { kind: 'read', ...anybody, pages: 'writable', audit: false, onLeader: false },
  'auth.owner': { kind: 'change', ...anybody, pages: 'writable', audit: false, onLeader: false },

  // The handler verifies the token whose login is to end.
  'auth.logout': { kind: 'change', ...anybody, pages: 'all', audit: false, onLeader: false },

  // These calls enrol a device and log it in, so that it needs no access by HTTP.
  'auth.deviceChallenge': { kind: 'read', ...anybody, pages: 'all', audit: false, onLeader: false },
  'auth.deviceLogin': { kind: 'change', ...anybody, pages: 'all', audit: false, onLeader: false },
  'auth.deviceSigns': { kind: 'change', ...anybody, pages: 'writable', audit: false, onLeader: false },
  'auth.deviceAdd': { kind: 'change', ...anybody, pages: 'all', audit: false, onLeader: false },

  // These calls manage the logins of a connection that many users share.
  'auth.enter': { kind: 'read', ...anybody, pages: 'writable', audit: false, onLeader: false },
  'auth.leave': { kind: 'read', ...anybody, pages: 'writable', audit: false, onLeader: false },
  'auth.lapsed': { kind: 'read', ...anybody, pages: 'writable', audit: false, onLeader: false },

  // The handlers of these calls check the invite, the caller's certificate, or the user's key.
  'trust.enter': { kind: 'change', ...anybody, pages: 'writable', audit: ['number'], onLeader: false },
  'trust.renew': { kind: 'change', ...holder, pages: 'writable', audit: false, onLeader: false },
  'trust.certify': { kind: 'change', ...anybody, pages: 'writable', audit: ['user'], onLeader: false },
  'trust.addKey': { kind: 'change', ...holder, pages: 'writable', audit: [], onLeader: false },
  'trust.revocations': { kind: 'read', ...anybody, pages: 'writable', audit: false, onLeader: false },

  // The answers to these calls are public.
  'trust.signing': { kind: 'read', ...anybody, pages: 'writable', audit: false, onLeader: false },
  'trust.authorities': { kind: 'read', ...anybody, pages: 'writable', audit: false, onLeader: false },

  // These calls rotate the authority.
  'trust.rotation': { kind: 'read', ...root, pages: 'writable', audit: false, onLeader: false },
  'trust.rotate': { kind: 'change', ...root, pages: 'writable', audit: [], onLeader: false },
  'trust.switchAuthority': { kind: 'change', ...root, pages: 'writable', audit: ['force'], onLeader: false },
  'trust.retireAuthority': { kind: 'change', ...root, pages: 'writable', audit: [], onLeader: false },
} as const satisfies Readonly<Record<string, CallRow>>
