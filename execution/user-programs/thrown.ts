/** Describes what a method threw, for its author. The text differs between nodes, so it never enters a result. */
import { truncated } from '../../base/index.ts'

const messageCharsMax = 1000
const stackCharsMax = 4000
const causesMax = 3

/** Reading a thrown value can run the thrower's code, which can throw again. So it is read only on demand. */
export class Thrown {
  private readonly value: unknown

  constructor(value: unknown) {
    this.value = value
  }

  /** The name and message of the error, and those of its causes. */
  get message(): string {
    try {
      return truncated(describe(this.value, causesMax), messageCharsMax)
    } catch {
      return 'a value that cannot be shown as text'
    }
  }

  /** The frames of the stack above the engine's call of the method, innermost first. */
  get frames(): readonly string[] {
    try {
      const lines = String((this.value as Error).stack).slice(-stackCharsMax)
      const frames = lines.match(/(?<=^ +)at .*/gm) ?? []
      // A bundle has other names of files. One closure stands between `attempt` and the method.
      const attempt = frames.findIndex((frame) => frame.startsWith('at UserPrograms.attempt '))
      return attempt < 0 ? frames : frames.slice(0, Math.max(0, attempt - 1))
    } catch {
      return []
    }
  }
}

function describe(value: unknown, causesLeft: number): string {
  if (typeof value !== 'object' || value === null) return String(value)
  const { name = 'Error', message, cause } = value as Partial<Error>
  if (typeof message !== 'string') return JSON.stringify(value)
  return `${name}: ${message}${cause === undefined || causesLeft === 0 ? '' : `, caused by ${describe(cause, causesLeft - 1)}`}`
}
