/** Ctrl-C for `nitrostate dev`: the first one stops the cluster cleanly, and a second one stops it at once. */
import type { CliContext } from '../context.ts'

/** Under `npm start`, one Ctrl-C arrives twice within this time: from the terminal, and forwarded by npm. */
const echoMs = 100

interface Interrupts {
  readonly first: AbortSignal
  readonly second: AbortSignal
  off(): void
}

export function interrupts(context: Pick<CliContext, 'clock' | 'onInterrupt'>): Interrupts {
  const first = new AbortController()
  const second = new AbortController()
  let firstAtMs: number | undefined
  const off = context.onInterrupt(() => {
    const nowMs = context.clock.monotonicMs()
    firstAtMs ??= nowMs
    if (nowMs - firstAtMs < echoMs) first.abort()
    else second.abort()
  })
  return { first: first.signal, second: second.signal, off }
}
