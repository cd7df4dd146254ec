/** Creates, moves, rewinds and removes the consumer groups of all streams, and keeps their stored records up to date. */
import type { StreamMove, StreamPlace, WaitingKey } from '../format/stream-codec.ts'
import { waitingIdOf } from '../format/stream-record-codec.ts'
import { Group, isAhead } from './group.ts'
import type { Heads } from './heads.ts'
import type { Stream } from './stream.ts'

/** The size with which a waiting key counts against the quota. */
export const waitingKeyBytes = 256

const untried = { version: 0, attempts: 0, crashes: 0, sinceMs: 0, dueMs: 0 }

export class Groups {
  /** The waiting keys of all groups. */
  waitingKeys = 0
  private readonly heads: Heads

  constructor(heads: Heads) {
    this.heads = heads
  }

  /** Makes a group that begins with this sequence, and that grants with tokens up to `rewoundAt` can't move. */
  begin(stream: Stream, name: string, next: number, rewoundAt: number): Group {
    const places = Array.from({ length: stream.settings.partitions }, () => ({ next, attempts: 0 }))
    const group = new Group(name, places)
    group.rewoundAt = rewoundAt
    stream.groups.set(name, group)
    this.heads.moved(stream, group)
    return group
  }

  /** Gives a group that has no owner to this user, if any. */
  claim(stream: Stream, group: Group, user: string | undefined): void {
    if (group.owner !== undefined || user === undefined) return
    group.owner = user
    this.heads.moved(stream, group)
  }

  /** Applies the moves that advance a group. Returns false if none does. */
  move(stream: Stream, group: Group, moves: readonly StreamMove[]): boolean {
    let isMoved = false
    for (const move of moves) {
      if (!group.isAdvancedBy(move)) continue
      const { partition, next, attempts, key } = move
      isMoved = true
      if (isAhead(move, group.places[partition] as StreamPlace)) group.places[partition] = { next, attempts }
      if (key !== undefined) this.moveKey(stream, group, partition, key)
      if (move.keepsWaiting === true) continue
      for (const passed of group.waiting.get(partition)?.values() ?? []) {
        if (passed.next < next) this.moveKey(stream, group, partition, { ...untried, id: passed.id, next })
        else if (passed.next === group.places[partition]?.next) this.removeKey(stream, group, partition, passed.id)
      }
    }
    if (isMoved) this.heads.moved(stream, group)
    return isMoved
  }

  /** Notes that one event at or after the offset of its partition is handled. */
  handleAhead(stream: Stream, group: Group, partition: number, sequence: number): void {
    const key = { ...untried, id: waitingIdOf(undefined, sequence), next: sequence + 1 }
    this.setKey(group, partition, key)
    this.heads.putWaiting(stream, group, partition, key)
  }

  /** Moves all partitions to `from`, and on past the events that were handled ahead. */
  closeUp(stream: Stream, group: Group, from: number): void {
    let next = from
    while (group.places.some((_, partition) => group.isHandledAhead(partition, next))) next++
    this.move(
      stream,
      group,
      group.places.map((_, partition) => ({ partition, next, attempts: 0 })),
    )
  }

  rewind(stream: Stream, group: Group, next: number, revision: number): void {
    this.removeKeys(stream, group)
    group.places.fill({ next, attempts: 0 })
    group.rewoundAt = revision
    this.heads.moved(stream, group)
  }

  /** Returns false if the group has this setting already. */
  retainBacklog(stream: Stream, group: Group, isRetained: boolean, isProtected: boolean): boolean {
    if (group.retainsBacklog === isRetained && group.isProtected === isProtected) return false
    group.isProtected = isProtected
    group.retainsBacklog = isRetained
    this.heads.moved(stream, group)
    return true
  }

  remove(stream: Stream, group: Group): void {
    this.removeKeys(stream, group)
    this.heads.removeGroup(stream, group)
    stream.groups.delete(group.name)
  }

  /** Notes a waiting key in memory. */
  setKey({ waiting }: Group, partition: number, key: WaitingKey): void {
    const keys = waiting.get(partition) ?? new Map<number, WaitingKey>()
    if (!keys.has(key.id)) this.waitingKeys++
    waiting.set(partition, keys.set(key.id, key))
  }

  private moveKey(stream: Stream, group: Group, partition: number, key: WaitingKey): void {
    if (key.next >= (group.places[partition] as StreamPlace).next)
      return this.removeKey(stream, group, partition, key.id)
    this.setKey(group, partition, key)
    this.heads.putWaiting(stream, group, partition, key)
  }

  private removeKeys(stream: Stream, group: Group): void {
    for (const [partition, keys] of group.waiting) {
      for (const id of keys.keys()) this.removeKey(stream, group, partition, id)
    }
  }

  private removeKey(stream: Stream, group: Group, partition: number, id: number): void {
    const keys = group.waiting.get(partition)
    keys?.delete(id)
    if (keys?.size === 0) group.waiting.delete(partition)
    this.waitingKeys--
    this.heads.removeWaiting(stream, group, partition, id)
  }
}
