/** What the Byzantine members of a run know together, and the commands of the user who helps them. */
import { emptyBytes, latin1, utf8 } from '../../../../base/index.ts'
import {
  decodeCommand,
  decodeSignedQueryArgs,
  encodeSignedOpenArgs,
  okResult,
  okStatus,
} from '../../../../execution/index.ts'
import type { Command, SignedFrame } from '../../../../execution/index.ts'
import type { Outcome, ReceiptedAnswer } from '../../../../src/proofs/index.ts'
import type { Cluster } from '../../../simulator/cluster/cluster.ts'
import type { Lie } from '../../../simulator/coverage-table/receipt-rows.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { accomplice, encoded, frameOf, sha256 } from '../keys.ts'
import type { ReceiptKnobs } from '../knobs.ts'
import type { SignedLog } from '../log.ts'
import type { Operators } from '../operators.ts'
import type { Users } from '../users.ts'

export interface KnownParts {
  readonly world: Cluster
  readonly knobs: ReceiptKnobs
  readonly log: SignedLog
  readonly users: Users
  readonly operators: Operators
}

/** A true answer that a Byzantine member has given, or could have. */
export interface SeenAnswer {
  readonly frame: SignedFrame
  readonly answer: ReceiptedAnswer
}

const session = sha256(utf8(accomplice)).slice(0, 16)

export class Knowledge {
  readonly parts: KnownParts
  readonly random: SeededRandom
  /** The frames of honest users, each once, whether they are in the log or were withheld. */
  readonly frames: SignedFrame[] = []
  readonly answers: SeenAnswer[] = []
  private readonly signatures = new Set<string>()
  /** The first successful outcome of each method. */
  private readonly successes = new Map<string, Outcome>()
  private seq = 0

  constructor(parts: KnownParts) {
    this.parts = parts
    this.random = parts.world.random.split('liars')
    parts.log.listeners.push((index) => {
      for (const frame of parts.log.entries.get(index)?.frames ?? []) this.see(frame)
    })
  }

  /** Picks one of these lies that the run allows, and counts it. */
  choose<T extends Lie>(among: readonly T[], rate = this.parts.knobs.lieRate): T | undefined {
    const allowed = among.filter((lie) => this.parts.knobs.lies.includes(lie))
    if (allowed.length === 0 || !this.random.chance(rate)) return undefined
    const lie = this.random.pick(allowed)
    this.parts.world.coverage.hit(`lie: ${lie}`)
    return lie
  }

  /** One of the last `count` items. */
  recent<T>(items: readonly T[], count = 8): T | undefined {
    return items.length === 0 ? undefined : this.random.pick(items.slice(-count))
  }

  see(frame: SignedFrame): void {
    const id = latin1(frame.signature)
    if (frame.user === accomplice || this.signatures.has(id)) return
    this.signatures.add(id)
    this.frames.push(frame)
  }

  seeAnswer(frame: SignedFrame, answer: ReceiptedAnswer): void {
    this.answers.push({ frame, answer })
    for (const [at, outcome] of answer.outcomes.entries()) {
      this.parts.log.results.set(`${answer.head.index}/${answer.first + at}`, outcome.result)
      const method = methodOf(frame.commands[at] as Uint8Array)
      if (outcome.result[0] === okStatus && !this.successes.has(method)) this.successes.set(method, outcome)
    }
  }

  /** An outcome that a command could have, taken from an earlier one. */
  plausible(command: Uint8Array): Outcome {
    return this.successes.get(methodOf(command)) ?? { isStored: true, result: okResult(emptyBytes) }
  }

  /** Gives a command the next number of the accomplice's session. */
  numbered(command: Command): Command {
    return { ...command, session, answeredUpTo: this.seq, seq: ++this.seq }
  }

  /** A frame of the accomplice, which opens the session first. `user` is the name that it claims. */
  accomplicesFrame(commands: readonly Command[], user = accomplice, publicKey?: Uint8Array): Uint8Array {
    const open = { program: 'session', method: 'open', args: encodeSignedOpenArgs(session, 0) }
    return frameOf(this.parts.users.clusterId, user, [open, ...commands].map(encoded), publicKey)
  }
}

function methodOf(command: Uint8Array): string {
  const outer = decodeCommand(command)
  const { method, program } = outer.program === 'nitro signed' ? decodeSignedQueryArgs(outer.args) : outer
  return `${program}.${method}`
}
