/** Collects the warnings of callers' mistakes. */
import { onTestFinished, vi } from 'vitest'
import { warnedKinds } from '../../base/index.ts'

/** Returns a function that takes the warnings so far, after which every kind is reported anew. */
export function captureWarnings(): () => string[] {
  const messages: string[] = []
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((message, type: unknown) => {
    if (type === 'NitroStateWarning') messages.push(String(message))
  })
  onTestFinished(() => spy.mockRestore())
  warnedKinds.clear()
  return () => {
    warnedKinds.clear()
    return messages.splice(0)
  }
}
