/** What a device does by itself: it sends changes that earlier openings have left, and brings documents up to date. */
import type { Opening } from '../live.ts'

/** How many documents are brought at once. */
const atOnce = 4

interface Visit {
  /** Ends the visit before its time. */
  stop(): void
  readonly over: Promise<void>
}

export class Keeper {
  private readonly open: (name: string) => Promise<Opening>
  private readonly isOpen: (name: string) => boolean
  private readonly visits = new Map<string, Visit>()

  /** `open` opens a document quietly; `isOpen` says whether a program has it open, which then keeps it up to date. */
  constructor(open: (name: string) => Promise<Opening>, isOpen: (name: string) => boolean) {
    this.open = open
    this.isOpen = isOpen
  }

  /** Opens each document until it has what the log had at a revision, and the log has what was here. Never rejects. */
  async visit(names: Iterable<string>, revision: number): Promise<void> {
    const rest = [...new Set(names)]
    const work = async (): Promise<void> => {
      for (let name = rest.pop(); name !== undefined; name = rest.pop()) {
        for (let visit = this.visits.get(name); visit !== undefined; visit = this.visits.get(name)) await visit.over
        if (!this.isOpen(name)) await this.begin(name, revision).over
      }
    }
    await Promise.all(Array.from({ length: atOnce }, work))
  }

  private begin(name: string, revision: number): Visit {
    let opening: Opening | undefined
    let isStopped = false
    const stop = (): void => {
      isStopped = true
      opening?.stop()
    }
    const run = async (): Promise<void> => {
      try {
        opening = await this.open(name)
        if (!isStopped) await opening.refresh(revision)
      } catch {
        // It can't be brought now. What is open stays on the device, for the next visit or a program.
      } finally {
        opening?.stop()
        await opening?.close()
        this.visits.delete(name)
      }
    }
    const visit = { stop, over: run() }
    this.visits.set(name, visit)
    return visit
  }

  /** Hands a document over to a program that is about to open it. */
  async release(name: string): Promise<void> {
    const visit = this.visits.get(name)
    visit?.stop()
    await visit?.over
  }

  async close(): Promise<void> {
    await Promise.all([...this.visits.keys()].map((name) => this.release(name)))
  }
}
