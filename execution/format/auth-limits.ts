/**
 * Fixed limits on the number and size of users and roles. They are not part of the configurable `MachineLimits`:
 * members compare those in their handshake, so a new field would stop two releases from connecting.
 */
export const authLimits = {
  users: 10_000,
  roles: 10_000,
  rolesOfUser: 1_000,
  permissionsOfRole: 1_000,
  logoutsOfUser: 100,
  /** How long a logout outlasts its tokens. A watch goes on after its token has expired, so a member that was away needs it. */
  expiredLogoutMs: 86_400_000,
  /** Longest id of a login. */
  loginBytes: 64,
  /** Longest name of a user or role. */
  nameBytes: 256,
  /** Longest credential. */
  credentialBytes: 1_024,
} as const
