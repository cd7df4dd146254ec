/**
 * Gives identities to the clients of an encrypted virtual cluster: a client asks a member for an invite, and redeems
 * it.
 */
import { NitroError } from '../../../base/index.ts'
import type { ClientPorts, IdentityContent } from '../../client/index.ts'
import { Identity, enter } from '../../client/index.ts'
import { decodeInvite } from '../../identity/index.ts'
import type { Node } from '../../node/index.ts'
import type { Life } from '../runtime/process.ts'
import type { SeededRandom } from '../runtime/random.ts'
import { factsOf, simulatedCertificates } from '../ports/certificates.ts'

/** How long a member may take to make an invite. Members that lost power never answer. */
const patienceMs = 3_000

/** The members that can be asked for invites. */
export interface Inviters {
  readonly names: readonly string[]
  node(name: string): Node | undefined
}

/**
 * Requests an invite from a random member: for a machine, or for a user with the role `root`. Throws the member's
 * error, or `Unavailable`.
 */
export async function inviteFrom(world: Inviters, life: Life, random: SeededRandom, user?: string): Promise<string> {
  const ready = world.names.flatMap((name) => world.node(name) ?? [])
  if (ready.length === 0) throw new NitroError('Unavailable', 'no member runs that could make an invite')
  // The request is made within the member, so it cannot move away from one that is cut off or stalled, as a client would.
  const led = ready.filter((node) => node.status().leader !== '')
  const picked = random.pick(led.length > 0 ? led : ready)
  const { trust } = [picked, ...led].find((node) => !node.status().waiting.includes('the disk is stalled')) ?? picked
  const wish = user === undefined ? {} : { user, role: 'root' }
  const { invite } = await within(life, trust.invite({ ...wish, timeoutMs: patienceMs }))
  return invite
}

/** Requests an invite and redeems it for an identity. */
export async function newIdentity(
  world: Inviters,
  user: string,
  life: Life,
  random: SeededRandom,
  ports: Partial<ClientPorts>,
): Promise<IdentityContent> {
  const invite = decodeInvite(await inviteFrom(world, life, random, user))
  return enter(invite, simulatedCertificates(random.split(`key ${invite.number}`)), ports)
}

/** An identity in use by a process. */
export function identityOf(content: IdentityContent, life: Life, random: SeededRandom): LiveIdentity {
  const certificates = simulatedCertificates(random.split('renewals'))
  return new LiveIdentity(content, { certificates, wallMs: () => life.clock.wallMs() })
}

/** An identity whose content can be replaced while clients use it. */
export class LiveIdentity extends Identity {
  /** Uses another content, as after a renewal. */
  replace(content: IdentityContent): void {
    this.take(content)
  }

  /** Whether `wallMs` is outside the certificate's validity period. */
  isVoidAt(wallMs: number): boolean {
    const { startMs, endMs } = factsOf(this.content.certificate)
    return wallMs < startMs || wallMs > endMs
  }
}

/**
 * Waits for a member's response. It arrives through the process's scheduler, so a process that was killed meanwhile
 * does not get it.
 */
export function within<T>(life: Life, answer: Promise<T>, limitMs: number = patienceMs): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = (): void => reject(new NitroError('Unavailable', 'no answer'))
    const timer = life.scheduler.after(limitMs, late)
    const settle = (end: () => void): void =>
      life.enter('answer', 0, () => {
        timer.cancel()
        end()
      })
    answer.then(
      (value) => settle(() => resolve(value)),
      (error: unknown) => settle(() => reject(error)),
    )
  })
}
