/**
 * Checks "keyed effects are there once": of all handler runs for one idempotency key, only one commits its `txn()`
 * writes, and every call with that key gets the response of that run. So no call succeeds without its effect.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { OneHistory } from '../store/one-history.ts'

/** Below this prefix, handlers write the number of their run under the idempotency key. That number is also their answer. */
export const effectsPrefix = 'services/effects/'

/** At the end, compares the answers of all keyed calls with the history. */
export class KeyedEffectsOnce implements Checker {
  readonly property = 'keyed effects are there once'
  private readonly keys = new Map<string, string>()
  private readonly answers: { readonly call: string; readonly key: string; readonly answer: string }[] = []
  private readonly history: OneHistory
  private readonly report: Report

  constructor(history: OneHistory, report: Report) {
    this.history = history
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'call began' && fact.key !== undefined) this.keys.set(fact.call, fact.key)
    else if (fact.kind === 'call ended' && fact.outcome.how === 'answered') {
      const key = this.keys.get(fact.call)
      if (key !== undefined) this.answers.push({ call: fact.call, key, answer: fact.outcome.answer })
    }
  }

  finished(): void {
    const { history } = this
    if (!history.whole || this.keys.size === 0) return
    const effects = new Map(
      history
        .range(effectsPrefix, `${effectsPrefix}\uffff`, history.revision)
        .map((record) => [record.key.slice(effectsPrefix.length), record]),
    )
    for (const [key, { version }] of effects) {
      if (version > 1) this.report(`the effect of the key ${key} was written ${version} times`)
    }
    for (const { call, key, answer } of this.answers) {
      const effect = effects.get(key)?.value
      if (effect === answer) continue
      const written = effect === undefined ? 'no effect is there' : `the effect is that of run ${effect}`
      this.report(`${call} with the key ${key} was answered by run ${answer}, but ${written}`)
    }
  }
}
