/**
 * Fixed limits on the number and size of users and roles. They are not part of the configurable `MachineLimits`:
 * members compare those in their handshake, so a new field would stop two releases from connecting.
 */
export const authLimits = {
  users: 10_000,
  roles: 10_000,
  rolesOfUser: 1_000,
  permissionsOfRole: 1_000,
  /** Logouts whose tokens have not expired yet. */
  logoutsOfUser: 100,
  /** Longest id of a login. */
  loginBytes: 64,
  /** Longest name of a user or role. */
  nameBytes: 256,
  /** Longest credential. */
  credentialBytes: 1_024,
} as const
