/** Mutants (deliberate bugs) of streams, consumer groups and broadcasts. */
import type { Mutant } from './mutant.ts'

const streamsFile = 'execution/streams/streams.ts'

/** Broken streams and broadcasts. */
export const streams: readonly Mutant[] = [
  {
    name: 'moves-before-the-handler',
    why: 'a consumer writes down that it is past an event before its handler has run, so the event is lost if the process dies',
    climate: 'streams',
    patches: [
      {
        file: 'src/platform/service/streams/partition.ts',
        find: '    this.begun++\n',
        replace: '    this.begun++\n    places.changed({ ...place, next: event.sequence + 1 })\n',
      },
    ],
    breaks: ['no event is lost'],
  },
  {
    name: 'drops-the-open-end-at-a-flush',
    why: 'a flush lets go of the events that fill no block yet, as if it had made a block of them',
    climate: 'streams',
    patches: [
      {
        file: streamsFile,
        find: '    this.blocks.seal(changes)\n',
        replace: '    this.blocks.seal(changes)\n    for (const stream of this.open) this.clearTail(stream)\n',
      },
    ],
    breaks: ['no event is lost'],
  },
  {
    name: 'flushes-whole-pieces-only',
    why: 'a flush leaves out the last piece of an open end while that is not full, so a start does not find its events',
    climate: 'streams',
    patches: [
      {
        file: 'execution/streams/tail.ts',
        find: 'const pieces = Math.ceil(length / pieceBytes)',
        replace: 'const pieces = Math.floor(length / pieceBytes)',
      },
    ],
    breaks: ['state survives crashes'],
  },
  {
    name: 'appends-an-id-twice',
    why: 'an id is known only while its event is in the open end, so an append that is repeated a little later is there twice',
    climate: 'streams',
    patches: [{ file: streamsFile, find: 'if (known >= stream.first &&', replace: 'if (known >= stream.end.first &&' }],
    breaks: ['events are appended once'],
  },
  {
    name: 'releases-jobs-early',
    why: 'an entry that releases one delayed event also releases those that are nearly due',
    climate: 'streams',
    patches: [
      {
        file: 'execution/streams/streams.ts',
        find: 'nextDueMs <= times.wallTime',
        replace: 'nextDueMs <= times.wallTime + 200',
      },
    ],
    breaks: ['delayed events come when due'],
  },
  {
    name: 'releases-jobs-in-any-order',
    why: 'delayed events with one due time are not ordered by their appends',
    climate: 'streams',
    patches: [{ file: 'execution/streams/delayed.ts', find: '{ id: block.id, deadline', replace: '{ id: 0, deadline' }],
    breaks: ['delayed events come when due'],
  },
  {
    name: 'loses-a-released-job',
    why: 'an event that is due together with the next one is taken and not appended',
    climate: 'streams',
    patches: [
      {
        file: 'execution/streams/streams.ts',
        find: '      this.addRun(stream, bytes, 1, times)',
        replace: '      if (this.delayed.nextDueMs > times.wallTime) this.addRun(stream, bytes, 1, times)',
      },
    ],
    breaks: ['delayed events come when due'],
  },
  {
    name: 'overtakes-a-waiting-key',
    why: 'a partition handles the later events of a key that waits for a retry',
    climate: 'streams',
    patches: [
      {
        file: 'src/platform/service/streams/waiting-keys.ts',
        find: '    return waiting !== undefined\n',
        replace: '    return false\n',
      },
    ],
    breaks: ['keys keep their order'],
  },
  {
    name: 'forgets-the-backlog-of-a-key',
    why: 'a new owner ends the wait of a key after its failed event, without the events that were skipped for it',
    climate: 'streams',
    patches: [
      {
        file: 'src/platform/service/streams/waiting-keys.ts',
        find: 'last: found.next - 1',
        replace: 'last: stored.next',
      },
    ],
    breaks: ['no event is lost'],
  },
  {
    name: 'repeats-what-passed-a-waiting-key',
    why: 'a new owner begins at the oldest waiting key, and the machine takes its transactions for events that are handled',
    climate: 'streams',
    patches: [
      {
        file: 'src/platform/service/streams/partition.ts',
        find: '(await this.keys.load(signal)) ?? found',
        replace: 'found',
      },
      { file: 'execution/programs/streams.ts', find: ' || this.repeats(stream, group, one)', replace: '' },
    ],
    breaks: ['effects of events are there once'],
  },
  {
    name: 'drops-a-backlog-by-default',
    why: 'the default size limit drops events that a group has not handled',
    climate: 'streams',
    patches: [{ file: 'execution/streams/retention.ts', find: '(isDefault && group.isProtected) ||', replace: '' }],
    breaks: ['no event is lost'],
  },
  {
    name: 'drops-dead-letters-by-default',
    why: 'the default size limit drops dead letters that nobody has retried',
    climate: 'streams',
    patches: [{ file: 'execution/streams/retention.ts', find: 'settledBefore(stream) < next', replace: 'false' }],
    breaks: ['no event is lost'],
  },
  {
    name: 'retries-for-all-groups',
    why: 'a consumer handles the dead letter that was retried for another group',
    climate: 'streams',
    patches: [{ file: 'src/platform/service/streams/partition.ts', find: '!isFor(group, event) || ', replace: '' }],
    breaks: ['dead letters are retried once, for their group'],
  },
  {
    name: 'notice-goes-on-after-maybe',
    why: 'a broadcast that may have reached one member of a queue is sent to the next one',
    climate: 'streams',
    patches: [
      {
        file: 'src/platform/service/broadcast/fan-out.ts',
        find: "return error.executed === 'no' ? undefined : lost",
        replace: 'return undefined',
      },
    ],
    breaks: ['notices come at most once'],
  },
]
