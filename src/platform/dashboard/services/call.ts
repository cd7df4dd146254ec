/** A dashboard hook that calls an endpoint, one call at a time. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { NitroError, messageOf, systemClock } from '../../../../base/index.ts'
import { taggedType } from '../../service/codec.ts'
import { useRequest } from '../components/action.tsx'
import { useSession } from '../session/session.ts'
import { pathOf, typeOf } from './form.ts'
import type { Call } from './form.ts'
import { fetchFromGateway } from './gateway.ts'

/** A response whose body has not been read yet. */
export interface Reply {
  readonly response: Response
  readonly tookMs: number
}

export interface Caller {
  /** Whether a call waits for the beginning of its response. */
  readonly isBusy: boolean
  readonly error: unknown
  readonly sent: Call | undefined
  readonly reply: Reply | undefined
  /** Does nothing while `isBusy`. Ends the response of the call before. */
  readonly make: (call: Call) => void
}

export function useCall(): Caller {
  const session = useSession()
  const { isBusy, error, send } = useRequest()
  const [{ sent, reply }, setLast] = useState<Partial<Pick<Caller, 'sent' | 'reply'>>>({})
  const own = useRef({ isShown: true, reading: undefined as AbortController | undefined }).current
  useLayoutEffect(
    () => () => {
      own.isShown = false
      own.reading?.abort()
    },
    [],
  )
  const run = async (call: Call, signal: AbortSignal): Promise<void> => {
    own.reading?.abort()
    setLast({ sent: call })
    const ending = new AbortController()
    const headers = { 'content-type': typeOf(call.endpoint), accept: taggedType }
    const request = { method: 'POST', body: call.body, headers, signal: AbortSignal.any([signal, ending.signal]) }
    const beganMs = systemClock.monotonicMs()
    const response = await fetchFromGateway(session, `call/${pathOf(call)}`, request).catch((cause: unknown) => {
      throw new NitroError('Unavailable', messageOf(cause), { executed: call.endpoint.reads ? 'no' : 'maybe', cause })
    })
    own.reading = ending
    if (own.isShown)
      return setLast({ sent: call, reply: { response, tookMs: Math.round(systemClock.monotonicMs() - beganMs) } })
    ending.abort()
    if (!response.ok) throw new Error(`The answer has the status ${response.status}.`)
  }
  const make = (call: Call): void => send(`Call ${pathOf(call)}`, (signal) => run(call, signal))
  return { isBusy, error, sent, reply, make }
}
