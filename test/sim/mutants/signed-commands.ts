/** Mutants (deliberate bugs) of signed frames and sessions, of owned leases, of users' keys, and of several operators. */
import type { Mutant } from './mutant.ts'

const frames = 'execution/machine/frames.ts'
const verdict = 'src/replica/simplex/frame-verdict.ts'
const sessions = 'execution/signed/sessions.ts'
const leases = 'execution/leases/leases.ts'
const sync = 'execution/programs/sync.ts'
const gate = 'execution/machine/machine-gate.ts'
const trust = 'execution/trust/trust.ts'
const operators = 'src/proofs/operators.ts'
const epochs = 'src/proofs/epochs.ts'

const runsTwice = ['signed commands run once', 'exactly once'] as const
const endsGrants = ['held is true', 'lease bound', 'one leader'] as const

export const signedCommands: readonly Mutant[] = [
  {
    name: 'frame-not-verified-by-voters',
    why: "a member can add its own commands to a user's frame",
    climate: 'receipts: altered frame',
    patches: [{ file: verdict, find: 'frames.every((frame) => isSigned(frame))', replace: 'true' }],
    breaks: ['only users write as users'],
  },
  {
    name: 'frame-not-verified-by-maker',
    why: 'a client can have the batch of an honest member refused',
    climate: 'receipts: bad frame',
    patches: [{ file: 'src/replica/commands/frame-intake.ts', find: 'this.options.isSigned(frame)', replace: 'true' }],
    breaks: ['honest links stay'],
  },
  {
    name: 'frame-for-any-cluster',
    why: 'what a user has signed for one cluster runs in another',
    climate: 'receipts: frame of another cluster',
    patches: [{ file: 'execution/format/signed-codec.ts', find: '  writer.raw(clusterId)\n', replace: '' }],
    breaks: ['only users write as users'],
  },
  {
    name: 'frame-commands-not-counted',
    why: 'frames carry more commands into an entry than it may have',
    climate: 'receipts: too many commands',
    patches: [{ file: verdict, find: 'work <= maxEntryCommands', replace: 'true' }],
    breaks: ['entries keep their limits'],
  },
  {
    name: 'frames-not-counted',
    why: 'one batch makes every voter verify as many signatures as it has commands',
    climate: 'receipts: too many frames',
    patches: [{ file: verdict, find: 'found.size > framesPerBatch', replace: 'false' }],
    breaks: ['entries keep their limits'],
  },
  {
    name: 'frame-with-any-key',
    why: "any key can sign in any user's name",
    climate: 'receipts: frame with another key',
    patches: [{ file: frames, find: ' && trust.isKeyOf(name, publicKey)', replace: '' }],
    breaks: ['only users write as users'],
  },
  {
    name: 'signed-command-without-session',
    why: 'a signed command that has no number runs as often as a member submits it',
    climate: 'receipts: frame without a session',
    patches: [{ file: frames, find: 'isRepeatable ? undefined : refusals.needsSession', replace: 'undefined' }],
    breaks: runsTwice,
  },
  {
    name: 'signed-answer-not-found',
    why: 'a command whose answer a member has withheld runs again at the next member',
    climate: 'receipts: withheld answer',
    patches: [
      {
        file: sessions,
        find: '    if (known !== undefined) {\n      const isSame',
        replace: '    if (false) {\n      const isSame',
      },
    ],
    breaks: runsTwice,
  },
  {
    name: 'acknowledged-number-runs-again',
    why: 'a replayed command runs again once its answer is forgotten',
    climate: 'receipts: replayed frames',
    patches: [
      { file: sessions, find: '    if (seq <= session.answeredUpTo) return notStored(superseded)\n', replace: '' },
    ],
    breaks: runsTwice,
  },
  {
    name: 'closed-session-opens-again',
    why: 'a member can replay a whole session after its end',
    climate: 'receipts: replayed frames',
    patches: [{ file: sessions, find: 'date < table.oldestDate || ', replace: '' }],
    breaks: runsTwice,
  },
  {
    name: 'answer-for-any-command',
    why: 'a user gets a receipt for a command that never ran, by sending it under the number of one that did',
    climate: 'receipts: reused number',
    patches: [{ file: sessions, find: 'return isSame ? ', replace: 'return true ? ' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'session-closed-by-anybody',
    why: "a user can close another user's session",
    climate: 'receipts: foreign session',
    patches: [
      {
        file: sessions,
        find: '    const table = this.users.get(user)\n    const session = table?.open.get(id)\n',
        replace:
          '    const table = [...this.users.values()].find(({ open }) => open.has(id))\n    const session = table?.open.get(id)\n',
      },
    ],
    breaks: ['progress'],
  },
  {
    name: 'lease-revoked-by-anybody',
    why: "a user or a member can end another user's lease",
    climate: 'receipts: foreign lease',
    patches: [{ file: leases, find: '    this.checkEnd(id)\n', replace: '' }],
    breaks: endsGrants,
  },
  {
    name: 'lease-renewed-by-anybody',
    why: "a user or a member can keep another user's lease, and its locks, for ever",
    climate: 'receipts: foreign lease',
    patches: [{ file: leases, find: ' || !this.rights.mayUse(lease.owner)', replace: '' }],
    breaks: ['lease bound', 'nothing left behind'],
  },
  {
    name: 'key-attached-by-anybody',
    why: "a user or a member can fill another user's lease with keys",
    climate: 'receipts: foreign lease',
    patches: [{ file: leases, find: '    this.checkUse(id)\n', replace: '' }],
    breaks: ['only users write as users'],
  },
  {
    name: 'lock-released-by-anybody',
    why: 'whoever reads a token can release its lock, which then has two holders',
    climate: 'receipts: foreign lease',
    patches: [{ file: sync, find: '  leases.checkEnd(entry.lease)\n', replace: '' }],
    breaks: endsGrants,
  },
  {
    name: 'acquire-cancelled-by-anybody',
    why: 'whoever reads the id of an acquisition can end its grant',
    climate: 'receipts: foreign lease',
    patches: [{ file: sync, find: '    leases.checkEnd(known.lease)\n', replace: '' }],
    breaks: endsGrants,
  },
  {
    name: 'lock-under-any-lease',
    why: "a user or a member can take a lock that lasts as long as another user's lease",
    climate: 'receipts: foreign lease',
    patches: [
      { file: sync, find: '  leases.checkUse(request.lease)\n', replace: '' },
      { file: sync, find: '  leases.checkAttach(request.lease, 1)\n  const { capacity', replace: '  const { capacity' },
    ],
    breaks: ['only users write as users'],
  },
  {
    name: 'acquire-ids-shared',
    why: 'a member that sees an acquisition can make it fail, by using its id first',
    climate: 'receipts: taken acquire id',
    patches: [{ file: 'execution/sync/sync.ts', find: ' + this.leases.ownerOf(lease)', replace: '' }],
    breaks: ['every acquire ends'],
  },
  {
    name: 'owner-needs-no-signature',
    why: 'a member still does everything as the owner of its process',
    climate: 'receipts: unsigned commands',
    patches: [
      {
        file: gate,
        find: 'if (auth.unsignedRole !== undefined) this.checkUnsigned',
        replace: 'if (auth.unsignedRole !== undefined && !caller.isOwner) this.checkUnsigned',
      },
    ],
    breaks: ['only users write as users'],
  },
  {
    name: 'unsigned-role-not-checked',
    why: 'with an excepted role, unsigned commands keep all permissions of the user that they name',
    climate: 'receipts: unsigned commands',
    patches: [{ file: gate, find: '      this.check(unsigned, entry, header)\n', replace: '' }],
    breaks: ['only users write as users'],
  },
  {
    name: 'members-manage-users',
    why: 'commands that the table of senders does not list are left to members',
    climate: 'receipts: foreign keys',
    patches: [{ file: gate, find: "senders === 'member' || senders === 'anybody'", replace: "senders !== 'role'" }],
    breaks: ['keys stay with their users'],
  },
  {
    name: 'key-added-by-any-user',
    why: 'a user can give itself the key of any other',
    climate: 'receipts: foreign keys',
    patches: [
      {
        file: 'execution/dispatch/trust.ts',
        find: 'permission: rootOnly, handler: addKey',
        replace: 'permission: anyUser, handler: addKey',
      },
    ],
    breaks: ['keys stay with their users'],
  },
  {
    name: 'invite-redeemed-by-any-key',
    why: 'whoever reads the number of an invite in the log can redeem it',
    climate: 'receipts: stolen invite',
    patches: [{ file: trust, find: 'equalBytes(invite.key, signer.publicKey)', replace: 'true' }],
    breaks: ['keys stay with their users'],
  },
  {
    name: 'invite-redeemed-by-its-hash',
    why: 'a member redeems an earlier invite with the hash in the log, although signatures are required',
    climate: 'receipts: stolen invite',
    patches: [{ file: trust, find: "    if (this.areSignaturesRequired) throw invalid('unsigned')\n", replace: '' }],
    breaks: ['keys stay with their users'],
  },
  {
    name: 'replayed-invite-restores-key',
    why: 'a member can bring back a key that was removed, by replaying the frame that redeemed its invite',
    climate: 'receipts: stolen invite',
    patches: [
      { file: trust, find: 'isRepeated && !this.isKeyOf(signer.name, key)', replace: 'false' },
      { file: trust, find: '    if (isRepeated) return\n', replace: '' },
    ],
    breaks: ['keys stay with their users'],
  },
  {
    name: 'review-not-compared',
    why: 'a key that a member adds after the review stays when signatures are required',
    climate: 'receipts: planted key',
    patches: [
      {
        file: 'execution/programs/auth.ts',
        find: 'if (reviewed !== undefined) checkReviewed',
        replace: 'if (false) checkReviewed',
      },
    ],
    breaks: ['keys stay with their users'],
  },
  {
    name: 'root-overrules-operators',
    why: 'one administrator can make signatures optional again',
    climate: 'receipts: no lie',
    patches: [
      { file: 'execution/machine/builtins.ts', find: 'row.operatorsOnly === true && !isOrder', replace: 'false' },
    ],
    breaks: ['keys stay with their users'],
  },
  {
    name: 'root-disables-authentication',
    why: 'one administrator can switch off all permissions, and with them the requirement of signatures',
    climate: 'receipts: no lie',
    patches: [
      {
        file: 'execution/auth/auth.ts',
        find: "if (this.unsignedRole !== undefined)\n      throw lockout('authentication stays",
        replace: "if (false)\n      throw lockout('authentication stays",
      },
    ],
    breaks: ['keys stay with their users'],
  },
  {
    name: 'half-of-operators-decide',
    why: 'two of four operators can change the cluster',
    climate: 'receipts: false change',
    patches: [{ file: operators, find: 'Math.floor((2 * count) / 3) + 1', replace: 'Math.ceil(count / 2)' }],
    breaks: ['operators decide'],
  },
  {
    name: 'operator-signatures-not-verified',
    why: 'the signatures of another change pass for those of this one',
    climate: 'receipts: false change',
    patches: [{ file: operators, find: '!verify(asPublicKeys(key), change.text, signature)', replace: 'false' }],
    breaks: ['operators decide'],
  },
  {
    name: 'founder-decides-alone',
    why: 'the first operator keeps its power, by signing changes in the earlier format',
    climate: 'receipts: false change',
    patches: [{ file: operators, find: 'only === undefined || operators.length > 1', replace: 'only === undefined' }],
    breaks: ['operators decide'],
  },
  {
    name: 'new-operators-choose-themselves',
    why: 'a new list of operators needs only its own signatures',
    climate: 'receipts: false change',
    patches: [
      {
        file: epochs,
        find: 'authorize(this.operators, change',
        replace: 'authorize(change.operators ?? this.operators, change',
      },
    ],
    breaks: ['operators decide'],
  },
  {
    name: 'change-for-any-cluster',
    why: 'what the operators have signed for one cluster changes another',
    climate: 'receipts: false change',
    patches: [{ file: epochs, find: '!equalBytes(change.clusterId, this.clusterId)', replace: 'false' }],
    breaks: ['operators decide'],
  },
  {
    name: 'change-counts-again',
    why: 'a member can have an earlier order of the operators run again',
    climate: 'receipts: false change',
    patches: [{ file: epochs, find: 'change.epoch !== this.newest', replace: 'false' }],
    breaks: ['operators decide'],
  },
]
