/**
 * Converts revisions. An empty etcd is at revision 1 and its first write takes 2; an empty store is at 0 and its first write takes 1.
 * Clients rely on that, because revision 0 means "now" in a read and "from now on" in a watch. So etcd's revision is always the store's
 * revision plus one. Only the revision of a key that does not exist is 0 on both sides.
 */

export function storeToEtcd(revision: number): number {
  return revision + 1
}

/** The store revision for a requested etcd revision. 0 means none and stays 0. 1, the empty store, also becomes 0: callers check for it. */
export function etcdToStore(revision: number): number {
  return revision === 0 ? 0 : revision - 1
}
