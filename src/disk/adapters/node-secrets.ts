/** Implements the `Secrets` port with node:crypto: scrypt for password hashing, and HMAC-SHA-256. */
import { createHmac, scrypt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import type { ScryptCost, Secrets } from '../../../base/index.ts'
import { runRepeatable } from './thread-pool.ts'

const keyBytes = 32

/** Threads of the pool that runs key derivations, unless UV_THREADPOOL_SIZE says otherwise. The pool serves files, too, also the log's. */
const poolThreads = 4

/** Node's scrypt and HMAC. Key derivations use at most half of the processors, and half of the pool. */
export const nodeSecrets: Secrets = {
  derive: (password, salt, cost) =>
    runRepeatable<Uint8Array>(
      'passwords',
      () =>
        new Promise((resolve, reject) => {
          scrypt(password, salt, keyBytes, optionsOf(cost), (error, key) =>
            error === null ? resolve(key) : reject(error),
          )
        }),
      (thread) => thread.call('scrypt', password, salt, keyBytes, optionsOf(cost)),
    ),
  mac: (key, data) => createHmac('sha256', key).update(data).digest(),
  atOnce: Math.max(1, Math.floor(Math.min(availableParallelism(), poolThreads) / 2)),
}

/** Options for Node's scrypt. Node refuses a derivation that needs more than `maxmem`; scrypt takes 128 N r bytes and a little. */
function optionsOf({ logN, r, p }: ScryptCost): { N: number; r: number; p: number; maxmem: number } {
  const N = 2 ** logN
  return { N, r, p, maxmem: 128 * r * (N + p + 2) + (1 << 20) }
}
