/**
 * Password hashing for virtual clusters. SHA-256 replaces scrypt, whose thread would depend on real time. Tokens are
 * signed as in production.
 */
import { utf8 } from '../../../base/index.ts'
import type { Secrets } from '../../../base/index.ts'
import { nodeCrypto, nodeSecrets } from '../../disk/index.ts'

export const simulatedSecrets: Secrets = {
  derive: (password, salt) => Promise.resolve(nodeCrypto.sha256(new Uint8Array([...salt, ...utf8(password)]))),
  mac: (key, data) => nodeSecrets.mac(key, data),
}
