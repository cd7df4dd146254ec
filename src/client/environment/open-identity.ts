/** Connects an identity to the file and the invite from which it gets another certificate when its own has expired. */
import { systemClock } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'
import { decodeInvite, nodeCertificates, readIdentityFile, writeIdentityFile } from '../../identity/index.ts'
import type { IdentityFile } from '../../identity/index.ts'
import { Identity, enter } from '../index.ts'

export interface IdentitySources {
  /** The identity's file, which also gets its renewals. */
  readonly path?: string | undefined
  /** Returns the text of the invite. It is called for each use, since an operator may replace an invite in a file. */
  readonly invite?: (() => string | Promise<string>) | undefined
}

export function openIdentity(
  content: IdentityFile,
  { path, invite }: IdentitySources,
  clock: Clock = systemClock,
): Identity {
  return new Identity(content, {
    certificates: nodeCertificates,
    wallMs: () => clock.wallMs(),
    save: path === undefined ? undefined : (next) => writeIdentityFile(path, next),
    load: path === undefined ? undefined : () => readIdentityFile(path),
    redeem:
      invite &&
      (async (endpoints, signal) =>
        enter({ ...decodeInvite(await invite()), endpoints }, nodeCertificates, {}, signal)),
  })
}
