/**
 * Simulation seeds that once found a bug in the product or in a checker, each with that bug. Any change of the product
 * gives the same seed other events, so an entry also points to a test that reproduces the bug directly. The seeds are
 * still run because they are cheap.
 */
export const foundBugs: readonly { readonly seed: number; readonly found: string }[] = [
  {
    seed: 1023,
    found:
      'forwarded commands waited for ever when both links of the leader were lost in turn (forwarding); a repaired member dropped entries that the core had not handed out (test/replica/applier.test.ts)',
  },
  { seed: 129, found: 'a damaged copy of the member table was never written anew (member-table)' },
  { seed: 202, found: 'a stale leader refused for good a process that had been let in (stale-refusal)' },
  { seed: 2026, found: 'a stopping leader waited for ever for its successor (test/replica/repair.test.ts)' },
  { seed: 13, found: 'a log opened after a failed sync relied on the cache (test/storage/failed-sync.test.ts)' },
  {
    seed: 100247,
    found: 'checkers did not count what a leader committed in the turn that deposed it (deposed-commit)',
  },
  { seed: 700295, found: 'commands of a leader that was cut off waited for entries of others (lone-leader)' },
  { seed: 700600, found: 'a state closed amid a replacement kept its new database open (test/storage/state.test.ts)' },
  { seed: 800426, found: 'a snapshot was awaited from a process that was gone (test/replica/snapshots.test.ts)' },
  {
    seed: 901159,
    found: 'checkers took an answer out of an entry that its node never finished for a lie (checkers/clients)',
  },
  { seed: 2000101, found: 'a member whose damage only its last start found was not replaced' },
  {
    seed: 3003422,
    found: 'a process that joined took the end of the node it had asked for its own (src/node/node.ts)',
  },
  { seed: 3007303, found: 'a state that an earlier process had asked for was taken (test/replica/snapshots.test.ts)' },
  {
    seed: 3008118,
    found: 'a frame was lost again and again on a route that lost nothing any more (test/net/memory.test.ts)',
  },
  { seed: 6001365, found: 'a state rebuilt from the log left a damaged copy of the member table (member-table)' },
  {
    seed: 9100454,
    found:
      'a leader whose state could not be read tried to send it again and again (src/replica/snapshots/snapshots.ts)',
  },
  {
    seed: 1795810362450,
    found:
      'a leader without its state took a command of a program that was not in force yet (src/replica/commands/intake.ts)',
  },
  {
    seed: 1795821657376,
    found:
      'a late acknowledgement of entries that a later leader had replaced in the same write (promises-before-answers)',
  },
  {
    seed: 9800161,
    found: 'what a disk failed with became the result of the command that read it (test/execution/damage.test.ts)',
  },
  {
    seed: 1795824911974,
    found: 'a state was awaited whose beginning its sender had no more (test/replica/snapshots.test.ts)',
  },
  { seed: 1795681758176, found: 'damage counted as mended by a start that had read the place before' },
  {
    seed: 8004196,
    found: 'who claimed a place while the operator asked for it once more counted as a node that must stay up',
  },
  {
    seed: 8204243,
    found:
      'after a stall a leader that was just heard counted as silent a tick too early (test/replica/driver.test.ts)',
  },
  {
    seed: 8300138,
    found: 'a backup of a member that had just joined was empty, and nobody was told (test/replica/backup.test.ts)',
  },
  {
    seed: 8401606,
    found:
      'who lost a state that was ahead of its log took the tail of that log for committed (test/replica/data-directory.test.ts)',
  },
  {
    seed: 8400943,
    found: 'a client went to a node that had hung up already, and stayed there (test/client/connect.test.ts)',
  },
  {
    seed: 8500133,
    found: 'a backup lacked what an entry had answered already that was not through yet (test/replica/flusher.test.ts)',
  },
  {
    seed: 1797908152112,
    found:
      'a member that lagged logged holders of certificates in at a revision that was over (test/node/auth/login-reach.test.ts)',
  },
  {
    seed: 1797908470117,
    found:
      'a member that did not know of permissions yet took holders of certificates for nobody (src/client/login/login.ts)',
  },
  {
    seed: 1797920651376,
    found: 'checkers missed the end of a log that a repaired state had shown to be replaced (checkers/logs)',
  },
  {
    seed: 1797920651572,
    found: 'a member whose state was being replaced took plain text that the log had ended (repairing-member)',
  },
  {
    seed: 1797925753737,
    found: 'apps that had got another certificate went on to show the void one (ended-certificate)',
  },
  {
    seed: 1797933253971,
    found:
      'a checker compared a document with an earlier one of the same name, whose end it had not seen (checkers/documents)',
  },
  {
    seed: 1797972792666,
    found:
      'a device could not make a mark again whose ends had changed places, and sent nothing any more (crdt/doc/rebase-sequence.ts)',
  },
  { seed: 191, found: 'shared changes waited for a leader whose clock was behind (src/documents/recovery.ts)' },
  {
    seed: 486,
    found: 'a checker took a group to be before all events that had passed a waiting key (checkers/streams)',
  },
  { seed: 794, found: 'a checker expected old secrets to be erased while the disk had no room for any write' },
  { seed: 1798897482432, found: 'a founder ended when its disk filled up before it had a reserve (data-directory.ts)' },
]
