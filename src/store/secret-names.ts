/** Refuses a secret in place of the name of a user or role, before a command or a verified read takes it into the log. */
import { emptyBytes, holdsSecret, secretAsName } from '../../base/index.ts'
import { decodeNames } from '../../execution/codec.ts'
import type { Engine } from '../api/index.ts'

/**
 * Runs `request`, at once if no name is a secret. Throws `InvalidArgument` for one that is, unless an earlier release has
 * given it to a user or role: it must be possible to delete those.
 */
export async function unlessSecret<T>(
  engine: Engine,
  names: readonly unknown[],
  request: () => Promise<T>,
): Promise<T> {
  for (const name of names.filter(holdsSecret)) {
    const lists = await Promise.all(['userList', 'roleList'].map((method) => engine.query('auth', method, emptyBytes)))
    if (!lists.some((list) => decodeNames(list).includes(name))) throw secretAsName()
  }
  return request()
}
