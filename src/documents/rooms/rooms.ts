/**
 * Attaches a store's open documents and their presence to rooms at every available relay: a cluster member, a mesh, or
 * other browser tabs.
 */
import type { Line } from '../../../net/gossip/codec.ts'
import type { Anchoring } from '../anchoring.ts'
import type { DocumentPresence } from '../presence.ts'
import type { DocumentPorts } from '../sender.ts'
import { Lobby } from './lobby.ts'
import { SeatedPresence } from './seated.ts'
import { Sharing } from './sharing.ts'

export class Rooms {
  private readonly lobbies: readonly Lobby[]
  private readonly hasMesh: boolean
  private readonly ports: DocumentPorts

  constructor(lines: readonly (Line | undefined)[], ports: DocumentPorts) {
    this.ports = ports
    this.hasMesh = lines.some((line) => line?.kind === 'mesh')
    this.lobbies = lines.flatMap((line) => (line === undefined ? [] : new Lobby(line, ports)))
  }

  seat(name: string, presence: DocumentPresence): void {
    presence.seated ??= new SeatedPresence(presence, name, this.lobbies, this.ports.scheduler)
  }

  /** A background handle joins no rooms and uses only the log. */
  share(anchoring: Anchoring): Sharing {
    return new Sharing(anchoring, anchoring.parts.owner.isQuiet ? [] : this.lobbies, this.hasMesh)
  }

  close(): void {
    for (const lobby of this.lobbies) lobby.close()
  }
}
