/**
 * Recognizes members and clients of releases before 0.5.0 by their hellos, and words their refusal. Its code is
 * `UnsupportedVersion`, which every release shows to its user, and for which no member halts or gives up its data.
 */
import { NitroError, capabilities, version } from '../../base/index.ts'
import type { Hello } from '../../net/index.ts'

/** The oldest release that works beside this one. It is also the last one whose hello does not name it. */
export const oldestRelease = '0.5.0'

/** The refusal of whatever is known to be too old. */
export function tooOld(
  who: string,
  step = `upgrade the cluster to ${oldestRelease} first, or stop all members and start them on ${version}`,
): NitroError {
  // The step comes early, because a peer that was dialed gets only about a hundred characters, as the reason of the close.
  const message = `${who} runs a release before ${oldestRelease}: ${step} (see docs/operating/upgrading.md)`
  return new NitroError('UnsupportedVersion', message, { details: { oldestRelease } })
}

/** Whether an error is a refusal of {@link tooOld}. */
export function isTooOld({ details }: NitroError): boolean {
  return details['oldestRelease'] !== undefined
}

/** Takes the hello of a member to a peer or a client. That of 0.5.0 names no release, but has a capability that came with it. */
export function oldMemberRefusal(hello: Hello): NitroError | undefined {
  const isSupported = hello.release !== undefined || hello.capabilities?.includes(capabilities.headroom) === true
  return isSupported ? undefined : tooOld(hello.name)
}

/** Only a client of the first protocol can be recognized. Each later one sends a hello that some client of 0.5.0 sends, too. */
export function oldClientRefusal({ protocolMax }: Hello): NitroError | undefined {
  return protocolMax > 1 ? undefined : tooOld('this client', `upgrade its package nitrostate to ${version}`)
}
