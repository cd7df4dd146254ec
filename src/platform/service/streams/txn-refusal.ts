/** Refuses transactions on streams that an adapter keeps, where events and offsets can't commit together with keys. */
import { NitroError } from '../../../../base/index.ts'

const commentsAndStrings = /\/\/.*|\/\*[^]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\[^]|[^`\\])*`/g
const beforeParameters = /^(?:async\b)?\s*(?:function\b)?\s*[\w$]*\s*\(/

export function txnRefusal(group: string): NitroError {
  return new NitroError(
    'InvalidArgument',
    `the handler of the group ${group} uses context.txn(), but the streams of this app are kept outside the cluster, ` +
      "so an offset can't commit together with keys. Write with store.txn() and recognize repetitions by " +
      'event.sequence, or leave out the option streams and NITROSTATE_APP_STREAMS',
  )
}

export function appendedRefusal(): NitroError {
  return new NitroError(
    'InvalidArgument',
    "appended() is not possible, because the streams of this app are kept outside the cluster, so an event can't commit " +
      'together with keys. Call append() with an id, or leave out the option streams and NITROSTATE_APP_STREAMS',
  )
}

/**
 * Whether the source of a handler takes `txn` from its second parameter, so that it can be refused before any event.
 * A handler that passes its context on is not recognized, and is refused when it begins a transaction.
 */
export function usesTxn(handler: (...parameters: never[]) => unknown): boolean {
  const source = Function.prototype.toString.call(handler).replaceAll(commentsAndStrings, ' ')
  const context = parametersOf(source)[1]?.trim() ?? ''
  if (context.startsWith('{')) return /[{,]\s*txn\s*[,:}]/.test(context)
  const name = /^[\w$]+/.exec(context)?.[0].replaceAll('$', '\\$')
  return name !== undefined && new RegExp(`(?<![\\w$.])${name}\\s*\\.\\s*txn\\s*\\(`).test(source)
}

function parametersOf(source: string): readonly string[] {
  const opening = beforeParameters.exec(source)?.[0]
  if (opening === undefined) return []
  const parameters = ['']
  let depth = 0
  for (const character of source.slice(opening.length)) {
    if ('([{'.includes(character)) depth++
    if (')]}'.includes(character) && depth-- === 0) break
    if (character === ',' && depth === 0) parameters.push('')
    else parameters[parameters.length - 1] += character
  }
  return parameters
}
