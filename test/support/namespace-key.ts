import { NitroError } from '../../base/index.ts'
import type { Auth } from '../../src/api/index.ts'

/** Stands for `auth.namespaceKey` of a cluster that has never rotated its authority. */
export function onlyKey(key: Uint8Array): Auth['namespaceKey'] {
  return async (_namespace, { earlier = 0 } = {}) => {
    if (earlier > 0) throw new NitroError('NotFound', `there is no key from ${earlier} rotations ago`)
    return key
  }
}
