/**
 * Attaches a store's open documents and their presence to rooms at every available relay: a cluster member, a mesh, or
 * other browser tabs.
 */
import type { RelayConnection } from '../../../net/gossip/codec.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import type { DocumentPresence } from '../presence.ts'
import type { DocumentPorts } from '../sender.ts'
import { RelayClient } from './relay-client.ts'
import { RelayedPresence } from './relayed-presence.ts'
import { ChangeSharing } from './sharing.ts'

export class Rooms {
  private readonly relays: readonly RelayClient[]
  private readonly hasMesh: boolean
  private readonly ports: DocumentPorts

  constructor(lines: readonly (RelayConnection | undefined)[], ports: DocumentPorts) {
    this.ports = ports
    this.hasMesh = lines.some((line) => line?.kind === 'mesh')
    this.relays = lines.flatMap((line) => (line === undefined ? [] : new RelayClient(line, ports)))
  }

  seat(name: string, presence: DocumentPresence): void {
    presence.channel ??= new RelayedPresence(presence, name, this.relays, this.ports.scheduler)
  }

  /** A background handle joins no rooms and uses only the log. */
  share(pipeline: CommitPipeline): ChangeSharing {
    return new ChangeSharing(pipeline, pipeline.parts.owner.isBackground ? [] : this.relays, this.hasMesh)
  }

  close(): void {
    for (const relay of this.relays) relay.close()
  }
}
