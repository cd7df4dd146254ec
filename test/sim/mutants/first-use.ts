/** Mutants (deliberate bugs) of how an included program is activated by its first use. */
import type { TestedMutant } from './mutant.ts'

const firstUse = 'execution/machine/first-use.ts'
const requests = 'src/replica/commands/deferred-requests.ts'
const machineTests = (only: string) => ({ file: 'test/execution/first-use.test.ts', only })
const clusterTests = (only: string) => ({ file: 'test/node/upgrade/first-use.test.ts', only })

export const firstUses: readonly TestedMutant[] = [
  {
    name: 'first-use-ignores-flag',
    why: 'a call that a member of the previous release has proposed runs on the updated members alone',
    patches: [{ file: firstUse, find: 'if (!this.activation().flagOn(flag))', replace: 'if (flag < 0)' }],
    tests: machineTests('without the flag'),
  },
  {
    name: 'first-use-takes-foreign-keys',
    why: "the program takes an application's keys for its records",
    patches: [{ file: firstUse, find: 'prefixEnd(prefix)) === 0', replace: 'prefixEnd(prefix)) >= 0' }],
    tests: machineTests('a key under the prefix'),
  },
  {
    name: 'command-activates-included-program',
    why: 'a Byzantine member activates the program over keys of the application',
    patches: [{ file: 'execution/programs/activation.ts', find: 'programs: ofUsers', replace: 'programs' }],
    tests: machineTests('activates the program directly'),
  },
  {
    name: 'delete-reaches-protected-keys',
    why: 'a delete of all keys in steps leaves half of a queue',
    patches: [{ file: 'execution/keys/protected-keys.ts', find: 'this.count(from, to) > 0', replace: 'false' }],
    tests: machineTests('a delete of all keys'),
  },
  {
    name: 'anybody-makes-first-use',
    why: 'a user who may not call the program ends the way back',
    patches: [{ file: requests, find: 'machine.gate.permission(command, header)', replace: 'void command' }],
    tests: clusterTests('only a user who may write'),
  },
  {
    name: 'refused-first-use-switches-flags-on',
    why: 'a call that is refused for the keys under the prefix ends the way back',
    patches: [{ file: requests, find: 'machine.firstUse.checkCall(', replace: 'void (' }],
    tests: clusterTests('keys under the prefix refuse'),
  },
  {
    name: 'interrupter-before-first-use',
    why: 'a process that never uses the program starts the thread that limits calls',
    patches: [
      {
        file: 'execution/machine/machine.ts',
        find: 'offer.programs.length + active.programs.length > 0',
        replace: 'true',
      },
    ],
    tests: clusterTests('time limit only once'),
  },
]
