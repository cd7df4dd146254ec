/**
 * Checks "state survives crashes": a member whose disk was never damaged still has its state after every crash, and
 * does not have to fetch it from a peer. So a flushed state is complete, and the log begins no later than the state
 * ends.
 */
import type { Checker, Report } from '../checkers.ts'
import type { Exempt } from '../exempt.ts'

interface Life {
  /** Whether the member takes part in the cluster. */
  opened: boolean
  /** Whether the member has a state. */
  loaded: boolean
  /** Whether the member was open and had a state when its process last ended; undefined before the first end. */
  wasWhole: boolean | undefined
  damaged: boolean
}

/** Checks whether a member has its state when it opens. */
export class StateSurvivesCrashes implements Checker {
  readonly property = 'state survives crashes'
  private readonly lives = new Map<string, Life>()
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(report: Report, exempt: Exempt) {
    this.report = report
    this.exempt = exempt
  }

  loaded(node: string): void {
    this.lifeOf(node).loaded = true
  }

  /** A member that gives its state up on purpose has none to lose until it loads another. */
  discards(node: string): void {
    this.lifeOf(node).loaded = false
  }

  opened(node: string): void {
    const life = this.lifeOf(node)
    life.opened = true
    if (life.loaded || life.wasWhole === undefined) return
    if (life.damaged) this.exempt('state survives crashes: the disk was damaged')
    else if (!life.wasWhole) this.exempt('state survives crashes: no state was open at the crash')
    else this.report(`${node} has lost its state in a crash`)
  }

  damaged(node: string): void {
    this.lifeOf(node).damaged = true
  }

  down(node: string): void {
    const life = this.lifeOf(node)
    // A member that crashed while it opened its database does not trust the database at the next start.
    life.wasWhole = life.opened && life.loaded
    life.opened = false
    life.loaded = false
  }

  private lifeOf(node: string): Life {
    let life = this.lives.get(node)
    if (life === undefined) {
      life = { opened: false, loaded: false, wasWhole: undefined, damaged: false }
      this.lives.set(node, life)
    }
    return life
  }
}
