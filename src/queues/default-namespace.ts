/** Finds the namespace that an app of this process would have, so that `node.queue` and `app.queue` reach the same jobs. */
import { canonicalName, namespaceOfUser } from '../messages/codec.ts'

const variable = 'NITROSTATE_APP_NAMESPACE'

/** Throws `InvalidArgument`. */
export function defaultNamespace(user: string | undefined): string {
  const given = process.env[variable]?.trim()
  return given ? canonicalName(given, variable) : namespaceOfUser(user)
}
