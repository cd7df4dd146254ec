/** Collects the commands of a batch. Those in signed frames count against the limits of an entry, too. */
import { EntryBuilder, isFrameCommand, maxEntryCommands } from '../../../execution/index.ts'
import { commandsIn, framesPerBatch } from '../commands/frames.ts'

export class BatchBuilder extends EntryBuilder {
  /** The commands that the machine will run. */
  work = 0
  /** Nothing more fits once `work` has reached this. A frame stays whole, so it may exceed it. */
  enough = Infinity
  private frames = 0

  override fits(command: Uint8Array): boolean {
    if (this.work >= this.enough || this.work + commandsIn(command) > maxEntryCommands) return false
    return (this.frames < framesPerBatch || !isFrameCommand(command)) && super.fits(command)
  }

  override add(command: Uint8Array): void {
    super.add(command)
    this.work += commandsIn(command)
    if (isFrameCommand(command)) this.frames++
  }

  override clear(): void {
    super.clear()
    this.work = 0
    this.enough = Infinity
    this.frames = 0
  }
}
