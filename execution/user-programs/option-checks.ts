/**
 * Rejects misspelt or unsupported options that a user program passes to `tx.put` or `range`, which would otherwise be
 * silently ignored. Unrelated fields are allowed.
 *
 * A rejection is a replicated result, so any change to these rules needs a new feature flag. That is why they are
 * separate from `OptionRules`.
 */
import { isTypoOf } from '../../base/index.ts'
import { ProgramError } from './program.ts'

/** For each option, the names that are mistaken for it, in lower case and without underscores. */
type Mistakes = Readonly<Record<string, RegExp>>

const putMistakes: Mistakes = { lease: /^(?:leaseid|ignorelease|keepttl|ex|px|timetolive|ttl.*|expir.*)$/ }

const rangeMistakes: Mistakes = {
  end: /^(?:prefix|rangeend|endkey|lt|lte)$/,
  limit: /^(?:max|take)$/,
  reverse: /^(?:desc|descending)$/,
}

/** Throws a `ProgramError` with the code `InvalidArgument`. */
export function checkPutOptions(options: unknown): void {
  if (typeof options === 'number' || typeof options === 'string') throw refusal('options', '{ lease }')
  if (typeof options === 'object' && options !== null) checkNames(options, putMistakes)
}

/** Throws a `ProgramError` with the code `InvalidArgument`. */
export function checkRangeOptions(range: { readonly reverse?: unknown }): void {
  checkNames(range, rangeMistakes)
  if (Boolean(range.reverse) && range.reverse !== true) throw refusal('reverse', 'true or false')
}

function checkNames(options: object, mistakes: Mistakes): void {
  for (const [option, pattern] of Object.entries(mistakes)) {
    if (option in options) continue
    // Sorted, because the answer must not depend on the order of the fields.
    for (const name of Object.keys(options).sort()) {
      const plain = name.toLowerCase().replaceAll('_', '')
      const isMistake = plain === option || pattern.test(plain) || isTypoOf(plain, option)
      if (isMistake && Boolean((options as Record<string, unknown>)[name])) throw refusal(name, option)
    }
  }
}

function refusal(option: string, didYouMean: string): ProgramError {
  return new ProgramError('InvalidArgument', { option, didYouMean })
}
