/**
 * Lifts the guards while a method writes to `console` or a standard stream. Error trackers wrap these functions, perhaps on one
 * member only, and need random ids and the real time. That must not change the outcome of the call.
 */
import type { GuardedCall } from '../../../../execution/index.ts'
import type { AnyFunction, Holder } from './functions.ts'
import { running } from './rules.ts'

/** The property that holds one function of output. The application may put another function there between two calls. */
class OutputSlot {
  private readonly holderOf: () => unknown
  private readonly name: string
  private holder: Holder | undefined
  private found: unknown
  private descriptor: PropertyDescriptor | undefined
  private stub: AnyFunction | undefined
  private isSwapped = false

  constructor(holderOf: () => unknown, name: string) {
    this.holderOf = holderOf
    this.name = name
  }

  swap(): void {
    const holder = this.holderOf() as Holder | undefined
    if (this.isSwapped || holder === undefined) return
    const found = holder[this.name]
    if (found !== this.found || holder !== this.holder) this.adopt(holder, found)
    if (this.stub === undefined) return
    this.isSwapped = true
    // A tracker's setter would take the stub for the function to forward to, and the two would call each other.
    if (this.descriptor?.writable === true) holder[this.name] = this.stub
    else Reflect.defineProperty(holder, this.name, { get: () => this.stub })
  }

  restore(): void {
    const { holder, descriptor } = this
    if (!this.isSwapped || holder === undefined || descriptor === undefined) return
    if (descriptor.writable === true) holder[this.name] = this.found
    else Reflect.defineProperty(holder, this.name, descriptor)
    this.isSwapped = false
  }

  /** A stream has a `write` of its own only if somebody has wrapped it. */
  private adopt(holder: Holder, found: unknown): void {
    this.descriptor = Object.getOwnPropertyDescriptor(holder, this.name)
    const canSwap = this.descriptor !== undefined && typeof found === 'function'
    this.stub = canSwap ? new Proxy(found as AnyFunction, { apply: callUnguarded }) : undefined
    this.holder = holder
    this.found = found
  }
}

/** To print a stack, these functions of `console` read the working directory and source maps, which test mode would refuse. */
const printing = ['log', 'info', 'debug', 'warn', 'error', 'trace', 'dir', 'dirxml', 'table'].map(
  (name) => new OutputSlot(() => console, name),
)

const allOutput = [
  ...printing,
  new OutputSlot(() => console, 'assert'),
  new OutputSlot(() => globalThis.process?.stdout, 'write'),
  new OutputSlot(() => globalThis.process?.stderr, 'write'),
]

let isWriting = false

/** Whether the running method is inside a function of output. */
export function isWritingOutput(): boolean {
  return isWriting
}

/** Without `hasUnguardedOutput`, only test mode lifts any guards, as in release 0.3.0. */
export function unguardOutput(call: GuardedCall | undefined, isStrict: boolean): void {
  if (call?.hasUnguardedOutput === true) for (const slot of allOutput) slot.swap()
  else if (isStrict && call?.hasProgramsFlag === true) for (const slot of printing) slot.swap()
}

export function restoreOutput(): void {
  // A method that is terminated while it writes skips the `finally` below.
  isWriting = false
  for (const slot of allOutput) slot.restore()
}

function callUnguarded(original: AnyFunction, self: unknown, args: unknown[]): unknown {
  const { method } = running
  if (method === undefined) return original.apply(self, args)
  running.method = undefined
  isWriting = true
  try {
    return original.apply(self, args)
  } finally {
    isWriting = false
    running.method = method
  }
}
