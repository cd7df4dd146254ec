/**
 * What a release before 0.4.0 does in a mesh: it sends snapshots without `takesRebased`, and commits the updates that it has
 * heard, at any later time and without a condition.
 */
import { isNitroError, utf8 } from '../../../base/index.ts'
import { encodeMergeArgs } from '../../../execution/format/document-codec.ts'
import { decode, roomMessage } from '../../../net/gossip/codec.ts'
import { documentMessage } from '../../../src/documents/rooms/messages.ts'
import type { MeshFixture } from '../../mesh/fixture.ts'

export class OldCourier {
  private readonly shed: MeshFixture
  private readonly updates: Uint8Array[] = []

  constructor(shed: MeshFixture) {
    this.shed = shed
    shed.passes = (frame) => {
      const tell = decode(roomMessage, frame)
      const message = tell?.type === 'tell' ? decode(documentMessage, tell.bytes) : undefined
      if (message?.type === 'update') this.updates.push(message.bytes.slice())
      return message?.type !== 'takesRebased'
    }
  }

  async commit(): Promise<void> {
    const { log, time } = this.shed
    for (const update of this.updates.splice(0)) {
      const args = encodeMergeArgs({ key: utf8('n'), created: 0, fresh: 0, only: 0, lease: 0, update })
      const merged = log.command('nitro documents', 'merge', args).catch((error: unknown) => {
        if (!isNitroError(error)) throw error
      })
      await time.until(merged)
    }
  }
}
