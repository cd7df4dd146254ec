/** The ways in which a Byzantine member of a test cluster dials an honest member under the name of another. */
import { ByteWriter, isNitroError, memberFrames } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import { signedBatchesFlag, writeProgramSet } from '../../../execution/index.ts'
import { connectSession, linkMessage } from '../../../net/index.ts'
import type { Hello, Link, Session } from '../../../net/index.ts'
import { decodeExtra, decodeOffer, encodeExtra, keyProofMessage } from '../../../src/replica/index.ts'

export const impersonations = ['own signature', 'no keys', 'older release', 'exchanged proofs'] as const

export interface Impersonation {
  readonly way: (typeof impersonations)[number]
  /** The hello of the member whose name is taken, as every peer gets it. */
  readonly victim: Hello
  /** A new link to the member that is to be deceived. */
  readonly link: Link
  readonly dialVictim: () => Promise<Link>
  /** Signs with the Byzantine member's own key. */
  readonly sign: (message: Uint8Array) => Uint8Array
  readonly scheduler: Scheduler
}

const timeoutMs = 5_000

/** Resolves with the kind of the first message that was meant for the victim, or with the code of the refusal. */
export async function impersonate(attempt: Impersonation): Promise<number | string> {
  const { link, scheduler, sign, way } = attempt
  const hello = claimOf(attempt)
  const { security } = link
  const signature = security && { signature: sign(linkMessage({ hello, security, hasDialed: true })) }
  try {
    const session = await connectSession(
      link,
      { ...hello, ...signature },
      { scheduler, timeoutMs, verify: () => undefined },
    )
    const answer = firstMessage(session, (kind) => kind !== memberFrames.keyProof)
    if (security === undefined && way !== 'older release') {
      const borrowed = way === 'exchanged proofs' ? await borrowProof(attempt, session.remote) : undefined
      session.send(memberFrames.keyProof, borrowed ?? sign(keyProofMessage(hello, session.remote, true)))
    }
    const outcome = await answer
    return typeof outcome === 'string' ? outcome : outcome.kind
  } catch (error) {
    if (!isNitroError(error)) throw error
    return error.code
  } finally {
    link.close()
  }
}

function claimOf({ victim, way }: Impersonation): Hello {
  const hello: Hello = { challenge: new Uint8Array(16), ...victim, role: 'peer', channel: 'control' }
  if (way === 'no keys') return { ...hello, keys: new Uint8Array(0) }
  return way === 'older release' ? asOlderRelease(hello) : hello
}

/** The hello of the same member with a release that proves no keys. */
export function asOlderRelease({ challenge: _, ...hello }: Hello): Hello {
  const { facts, offer } = decodeExtra(hello.extra)
  const { flags, programs } = decodeOffer(offer)
  const writer = new ByteWriter(256)
  writeProgramSet(writer, { programs, flags: flags.filter((flag) => flag !== signedBatchesFlag) })
  return { ...hello, extra: encodeExtra(facts, undefined, writer.take()) }
}

/** Dials the victim with the hello and challenge of the deceived member, and returns the proof that the victim sends. */
async function borrowProof({ dialVictim, scheduler }: Impersonation, deceived: Hello): Promise<Uint8Array | undefined> {
  const session = await connectSession(await dialVictim(), deceived, { scheduler, timeoutMs, verify: () => undefined })
  const outcome = await firstMessage(session, () => true)
  session.close()
  return typeof outcome === 'string' ? undefined : outcome.payload
}

/** Starts a session. Resolves with the first message that is wanted, or with the code that the session ends with. */
function firstMessage(
  session: Session,
  isWanted: (kind: number) => boolean,
): Promise<{ readonly kind: number; readonly payload: Uint8Array } | string> {
  return new Promise((resolve) => {
    session.start({
      message(kind, payload) {
        if (isWanted(kind)) resolve({ kind, payload: Uint8Array.from(payload) })
      },
      close: (error) => resolve(error?.code ?? 'ConnectionClosed'),
    })
  })
}
