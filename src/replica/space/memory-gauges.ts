/** The thresholds of a member's heap and process, and the levels that follow from them. */
import type { MemoryMode } from '../ports/memory.ts'
import { levels } from './levels.ts'
import type { Level } from './levels.ts'

/** The shares of a limit at which a member is short, full and exhausted. */
type Thresholds = readonly [short: number, full: number, exhausted: number]

/** V8 gives up when collections above 80 % of the heap take most of the time. Deletes and a restart need room below that. */
const dedicatedHeap: Thresholds = [0.55, 0.65, 0.73]
const sharedHeap: Thresholds = [0.65, 0.72, 0.76]
export const wholeProcess: Thresholds = [0.75, 0.87, 0.93]
/** A level ends this far below its threshold. */
export const hysteresis = 0.05
/** A reading must be this far above a threshold, or a member just below the threshold would collect all the time. */
export const margin = 0.02
/** A state below this share of the limit is not the cause of a shortage, and refusing it would not help. */
const blamelessShares = {
  dedicated: { heap: 0.02, process: 0.02 },
  shared: { heap: 0.05, process: 0.1 },
  off: { heap: Infinity, process: Infinity },
}
/** A state that has caused a shortage remains its cause down to this part of that share. */
const stillBlamed = 0.8

/** The level of one kind of memory. */
class Gauge {
  level: Level = levels.ok
  private readonly thresholds: Thresholds
  readonly blamelessShare: number

  constructor(thresholds: Thresholds, blamelessShare: number) {
    this.thresholds = thresholds
    this.blamelessShare = blamelessShare
  }

  /** Whether a state that takes this share of the limit is large enough to cause a shortage. */
  blames(stateShare: number): boolean {
    return stateShare >= this.blamelessShare * (this.level > levels.ok ? stillBlamed : 1)
  }

  /** The share that may be added to this one before it comes close to a shortage. */
  spare(share: number): number {
    return this.thresholds[0] - hysteresis - share
  }

  mayRise(share: number): boolean {
    return this.levelAt(share - margin) > this.level
  }

  raise(liveShare: number): void {
    this.level = Math.max(this.level, this.levelAt(liveShare)) as Level
  }

  lower(share: number): void {
    this.level = Math.min(this.level, this.levelAt(share + hysteresis)) as Level
  }

  private levelAt(share: number): Level {
    return this.thresholds.filter((threshold) => share >= threshold).length as Level
  }
}

export class MemoryGauges {
  readonly heap: Gauge
  readonly process: Gauge
  /** The share of the process right after a collection. Buffers are freed in the background, so the next reading counts too. */
  unconfirmedShare = 0

  constructor(mode: MemoryMode) {
    this.heap = new Gauge(mode === 'shared' ? sharedHeap : dedicatedHeap, blamelessShares[mode].heap)
    this.process = new Gauge(wholeProcess, blamelessShares[mode].process)
  }

  get level(): Level {
    return Math.max(this.heap.level, this.process.level) as Level
  }
}
