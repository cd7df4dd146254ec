/**
 * Makes a single call to a node over a temporary client connection. Used to join a cluster, before peer links exist.
 */
import { NitroError, isError } from '../../../base/index.ts'
import { clientHello, connectSession } from '../../../net/index.ts'
import type { Hello, OtherEnd } from '../../../net/index.ts'
import { decodeReply, encodeCall, frameKinds, oldMemberRefusal } from '../../wire/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

/** The client name of these calls. A node that refuses new clients still answers them, since they end at once. */
export const memberCallName = 'nitrostate-member'

/** Whom to call, and how. */
export interface CallTarget {
  readonly ports: ReplicaPorts
  readonly startId: Uint8Array
  readonly address: string
  readonly timeoutMs: number
  /** Ends the call at any stage. It must not be used for another call. */
  readonly signal?: AbortSignal
  /** Adds a proof to this side's hello. */
  readonly prove?: ((own: OtherEnd) => Hello) | undefined
  /** Checks the remote node's identity, and returns an error to abort the call. Default: no check. */
  readonly verify?: ((other: OtherEnd) => NitroError | undefined) | undefined
}

/** The parameters of a call, which may depend on who has answered. */
export type ParamsFor = CallParams | ((callee: Hello) => CallParams)

/** Calls `method` of the node at an address and resolves with the answer. Throws the error that the node answers, or `Unavailable`. */
export async function callOnce(target: CallTarget, method: string, params: ParamsFor): Promise<CallValue> {
  const { ports, startId, address, timeoutMs, signal, prove, verify } = target
  const { scheduler } = ports
  const link = await ports.transport.dial(address, { timeoutMs, ...(signal && { signal }) })
  if (signal?.aborted === true) link.close()
  signal?.addEventListener('abort', () => link.close())
  const own = { hello: clientHello(memberCallName, startId), security: link.security, hasDialed: true }
  const session = await connectSession(link, prove?.(own) ?? own.hello, {
    scheduler,
    timeoutMs,
    verify: (hello) =>
      verify?.({ hello, security: link.security, hasDialed: false }) ??
      // The hello that proves a join secret has no capabilities, which would show its release.
      (prove === undefined ? oldMemberRefusal(hello) : undefined),
  })
  try {
    const call = encodeCall({ id: 1, method, params: typeof params === 'function' ? params(session.remote) : params })
    return await new Promise<CallValue>((resolve, reject) => {
      const timer = scheduler.after(timeoutMs, () =>
        reject(new NitroError('Timeout', `${address} did not answer ${method} within ${timeoutMs} ms`)),
      )
      session.start({
        message(kind, payload) {
          if (kind !== frameKinds.reply) return
          timer.cancel()
          try {
            const reply = decodeReply(payload)
            if (reply.ok) resolve(reply.value)
            else reject(reply.error)
          } catch (error) {
            reject(isError(error) ? error : new Error(String(error)))
          }
        },
        close(error) {
          timer.cancel()
          const { code, message, details, retryable } =
            error ?? new NitroError('ConnectionClosed', `${address} closed the connection`)
          // The call has left, and a client would repeat one that is reported as not executed.
          reject(new NitroError(code, message, { details, retryable, executed: 'maybe' }))
        },
      })
      session.send(frameKinds.call, call)
    })
  } finally {
    session.close()
  }
}
