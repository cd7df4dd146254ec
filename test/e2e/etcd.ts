/**
 * Runs unmodified etcd clients against a NitroState cluster, also while the leader is killed: Debian's `etcdctl`,
 * Patroni, `python3-etcd3` and Go's clientv3, and the npm package `etcd3`.
 *
 * Parts: etcdctl, operators, space, maxima, etcd3, python, go, languages, patroni, users, crowd, failover, start. Name some to run only those.
 */
import { clientv3 } from './etcd/clientv3.ts'
import { crowd } from './etcd/crowd.ts'
import { etcd3 } from './etcd/etcd3.ts'
import { etcdctl } from './etcd/etcdctl.ts'
import { failover } from './etcd/failover.ts'
import { maxima } from './etcd/maxima.ts'
import { languages } from './etcd/languages.ts'
import { operators } from './etcd/operators.ts'
import { patroni } from './etcd/patroni.ts'
import { pythonEtcd3 } from './etcd/python-etcd3.ts'
import { space } from './etcd/space.ts'
import { start } from './etcd/start.ts'
import { users } from './etcd/users.ts'
import { runParts } from './harness/index.ts'

await runParts('etcd', {
  etcdctl,
  operators,
  space,
  maxima,
  etcd3,
  python: pythonEtcd3,
  go: clientv3,
  languages,
  patroni,
  users,
  crowd,
  failover,
  start,
})
