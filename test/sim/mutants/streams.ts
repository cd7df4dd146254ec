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
