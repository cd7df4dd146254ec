/** Submits an order about fuel for a client that verifies. Voters check the operator's signature only outside of frames. */
import { NitroError, emptyBytes } from '../../../base/index.ts'
import { decodeFuelReport, readFuelOrder } from '../../../execution/codec.ts'
import type { Engine, RequestOptions } from '../../api/index.ts'

/** Sends the order through one member, and answers with a verified report. Throws `Unavailable` if that lacks the order. */
export async function submitFuelOrder(
  single: Pick<Engine, 'command'>,
  verified: Engine['query'],
  order: Uint8Array,
  options: RequestOptions | undefined,
): Promise<Uint8Array> {
  await single.command('nitro cluster', 'setFuel', order, options)
  const report = await verified('nitro cluster', 'fuel', emptyBytes, options).catch((cause: unknown) => {
    throw options?.signal?.aborted === true ? cause : unconfirmed(cause)
  })
  if (decodeFuelReport(report).orders < readFuelOrder(order).number) throw unconfirmed()
  return report
}

function unconfirmed(cause?: unknown): NitroError {
  const message = 'a member has accepted the order about fuel, but the others have not confirmed it'
  return new NitroError('Unavailable', message, { executed: 'maybe', cause })
}
