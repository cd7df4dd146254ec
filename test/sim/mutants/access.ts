/** Mutants (deliberate bugs) that let a credential or right outlive its end. */
import type { Mutant } from './mutant.ts'

const breaks = ['ended credentials open nothing'] as const

export const access: readonly Mutant[] = [
  {
    name: 'root-after-password-change',
    why: 'the check for root looks only at the roles, so an open connection keeps root after the password has changed',
    climate: 'access',
    patches: [
      {
        file: 'execution/auth/gate.ts',
        find: 'if (!enabled || this.isRoot(caller)) return this.login(caller)',
        replace: 'if (!enabled || this.isRoot(caller)) return',
      },
      {
        file: 'src/node/auth/node-auth.ts',
        find: '    gate.user(caller)\n',
        replace: "    if (needed === 'user') gate.user(caller)\n",
      },
      {
        file: 'src/node/auth/login.ts',
        find: 'return this.revoked ?? this.token?.ended()',
        replace: 'return this.revoked',
      },
    ],
    breaks,
  },
  {
    name: 'ended-token-on-open-connection',
    why: 'the expiry of a token is checked only at the login, so an open connection works for ever',
    climate: 'access',
    patches: [
      {
        file: 'src/node/auth/credentials.ts',
        find: 'leftMs() <= 0 ? invalidToken()',
        replace: 'false ? invalidToken()',
      },
    ],
    breaks,
  },
  {
    name: 'anonymous-at-joining-member',
    why: 'a member that waits for its first state concludes from its empty one that authentication is disabled',
    climate: 'access',
    patches: [
      {
        file: 'src/replica/commands/applier.ts',
        find: 'if ((this.machine?.appliedIndex ?? this.hadIndex) !== 0) return undefined',
        replace: 'if (true) return undefined',
      },
    ],
    breaks,
  },
  {
    name: 'admin-at-lagging-member',
    why: 'the leader takes the word of a member that forwards a call, although that member has missed a revocation',
    climate: 'split access',
    patches: [
      {
        file: 'src/node/admin/admin-service.ts',
        find: 'forUser, byMember',
        replace: 'byMember',
      },
    ],
    breaks,
  },
  {
    name: 'call-without-barrier',
    why: 'a member that lags runs the calls of a former root by its own state',
    climate: 'split access',
    patches: [
      {
        file: 'src/node/calls/access.ts',
        find: "if (checkedBy !== 'cluster' || onLeader) return",
        replace: 'if (true) return',
      },
    ],
    breaks,
  },
]
