/** Rewrites the cluster's errors for service registry requests into messages that tell an operator what to do. */
import { NitroError, isNitroError } from '../../../../base/index.ts'

const denialCodes: ReadonlySet<string> = new Set(['PermissionDenied', 'UserEmpty'])

/** Adds the denied action and the command that permits it to a permission error. Returns other errors unchanged. */
export function explainRegistryError(error: unknown, what: string, remedy: string): unknown {
  if (!isNitroError(error) || !denialCodes.has(error.code)) return error
  const { user = '' } = error.details
  const who = typeof user === 'string' && user !== '' ? user : 'an app without an identity'
  const message = `${who} may not ${what}: on a member, "nitrostate ${remedy}" allows it`
  return new NitroError('PermissionDenied', message, { details: error.details, cause: error })
}

/** The command that lets a role see, and call, a service or all of a namespace. */
export function grantReadCommand(what: string): string {
  return `role grant-permission ROLE read ${what} --service`
}
