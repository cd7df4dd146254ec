/** Validates the lease ids in etcd requests. They have 64 bits in etcd but 53 bits in the store. */
import { RpcError } from '../../../../../net/grpc/index.ts'
import { refuse } from '../rpc/errors.ts'

/** Checks the id of an existing lease. Throws RpcError if the id is not positive or too large to be exact: no lease has such an id. */
export function leaseIdOf(id: number): number {
  if (!Number.isSafeInteger(id) || id <= 0) throw refuse('leaseNotFound')
  return id
}

/** Checks the id that a new lease is to have; 0 means any id. Throws RpcError. */
export function newLeaseIdOf(id: number): number {
  if (Number.isSafeInteger(id) && id >= 0) return id
  throw new RpcError(
    'invalidArgument',
    'etcdserver: a lease id must be positive and below 2^53; with the id 0, the server chooses one',
  )
}
