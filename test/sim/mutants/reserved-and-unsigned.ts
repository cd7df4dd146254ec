/** Mutants (deliberate bugs) of the checks on reserved keys, on what BFT members write unsigned, and on secrets given as names. */
import type { TestedMutant } from './mutant.ts'

const tests = {
  ranges: { file: 'test/execution/auth/product-keys.test.ts' },
  bounds: { file: 'test/execution/signed/unsigned-bounds.test.ts' },
  secrets: { file: 'test/node/secret-names.test.ts' },
  fuel: { file: 'test/node/trust/bft-keys.test.ts', only: 'sets the rate of fuel' },
} as const

export const reservedAndUnsigned: readonly TestedMutant[] = [
  {
    name: 'range-spans-product-keys',
    why: 'a role for all keys reads the keys of the product',
    patches: [{ file: 'execution/auth/gate.ts', find: '!access.product.read.covers(...spanned)', replace: 'false' }],
    tests: tests.ranges,
  },
  {
    name: 'watch-outlives-access-flag',
    why: 'a watch from before the upgrade goes on showing the keys of the product',
    patches: [{ file: 'execution/auth/gate.ts', find: '(this.state.hasAccessFlag() ? 2 : 0)', replace: '0' }],
    tests: tests.ranges,
  },
  {
    name: 'unsigned-bounded-without-flag',
    why: 'the log of an earlier release replays to another state',
    patches: [{ file: 'execution/machine/machine.ts', find: ' && this.state.hasAccessFlag()', replace: '' }],
    tests: tests.bounds,
  },
  {
    name: 'certificate-for-no-user',
    why: 'a member grows the state by records of certificates',
    patches: [
      { file: 'execution/programs/trust-bounds.ts', find: '!isUser && !trust.holders.has(holder)', replace: 'false' },
    ],
    tests: tests.bounds,
  },
  {
    name: 'seal-for-no-member',
    why: 'a member grows the state by copies of the secret',
    patches: [{ file: 'execution/programs/trust-bounds.ts', find: '|| isMember(keys)', replace: '|| true' }],
    tests: tests.bounds,
  },
  {
    name: 'member-numbers-device',
    why: 'a member gives a device a number that cannot be revoked',
    patches: [{ file: 'execution/programs/trust-bounds.ts', find: "fields.has('key')", replace: 'false' }],
    tests: tests.bounds,
  },
  {
    name: 'device-pushed-off-list',
    why: 'a member keeps a device from being revoked',
    patches: [{ file: 'execution/trust/trust.ts', find: 'this.keepsDevices()', replace: 'false' }],
    tests: tests.bounds,
  },
  {
    name: 'audit-uses-quota',
    why: 'a member makes signed writes fail by audit events',
    patches: [{ file: 'execution/space/space.ts', find: 'state.boundsUnsigned()', replace: 'false' }],
    tests: tests.bounds,
  },
  {
    name: 'audit-backlog-unbounded',
    why: 'a member fills the disks while a group holds audit events back',
    patches: [{ file: 'execution/programs/streams.ts', find: 'bytes > limit', replace: 'false' }],
    tests: tests.bounds,
  },
  {
    name: 'unsigned-answers-unbounded',
    why: 'a member fills the memory with the answers of its sessions',
    patches: [{ file: 'execution/sessions/sessions.ts', find: 'this.boundsAnswers()', replace: 'false' }],
    tests: tests.bounds,
  },
  {
    name: 'secret-in-audit-event',
    why: 'an invite that is given as a name enters the audit stream',
    patches: [{ file: 'src/node/admin/audit-recorder.ts', find: 'holdsSecret(given)', replace: 'false' }],
    tests: tests.secrets,
  },
  {
    name: 'secret-name-proposed',
    why: 'a member puts an invite that is given as a name into the log',
    patches: [{ file: 'src/node/calls/dispatcher.ts', find: '!holdsSecret(name)', replace: 'true' }],
    tests: tests.secrets,
  },
  {
    name: 'secret-name-signed',
    why: 'a client that verifies puts an invite that is given as a name into the log',
    patches: [{ file: 'src/store/secret-names.ts', find: 'names.filter(holdsSecret)', replace: '[]' }],
    tests: tests.secrets,
  },
  {
    name: 'fuel-order-in-frame',
    why: 'a client that verifies cannot set the rate of fuel',
    patches: [{ file: 'src/client/verify/verifier.ts', find: "method === 'setFuel'", replace: 'false' }],
    tests: tests.fuel,
  },
]
