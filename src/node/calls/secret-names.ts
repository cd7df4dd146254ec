/** Refuses control calls that have a secret in place of a name, before their handlers can put it into the log. */
import { holdsSecret, secretAsName } from '../../../base/index.ts'
import { callRow } from '../../wire/index.ts'
import { nameOf } from '../auth/user-name.ts'
import type { CallParts, ControlCall } from './call.ts'

type Handler = (call: ControlCall, parts: CallParts) => unknown

/** Returns handlers that first check the parameters which their rows audit, because those are the names. */
export function refusingSecrets<All extends Readonly<Record<string, Handler>>>(handlers: NoInfer<All>): All {
  const checked = Object.entries<Handler>(handlers).map(([method, handler]): [string, Handler] => [
    method,
    (call, parts) => {
      checkNames(call, parts)
      return handler(call, parts)
    },
  ])
  return Object.fromEntries(checked) as All
}

function checkNames({ method, params }: ControlCall, { replica }: CallParts): void {
  for (const field of callRow(method).audit || []) {
    const name = params[field]
    if (!holdsSecret(name)) continue
    // An earlier release may have given a user or role this name, and it must be possible to delete that.
    const auth = replica.group?.machine?.auth
    if (auth?.users.has(nameOf(name)) !== true && auth?.roles.has(nameOf(name)) !== true) throw secretAsName()
  }
}
