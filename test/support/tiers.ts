/** Divides the test files by how long they take. `npm test` runs every file that is in neither `slow` nor `long`. */

/** `npm run test:slow`, a step of the gate: files that take more than a second or two, and that no feature needs as its quick test. */
export const slow = [
  'test/{api-reference,build,docs,imports,type-assertions}.test.ts',
  'test/access/matrix.test.ts',
  'test/cli/{bft-status,draws,password,proposals,revert,revert-copy,revert-model,trust-revoke,voice}.test.ts',
  'test/client/{cut-off,reliability,store}.test.ts',
  'test/client/shared/faults.test.ts',
  'test/consensus/schedule.test.ts',
  'test/crdt/{browser,compaction,kept-operations,kept-order,kernel,ledger,ledger-large,mixed}.test.ts',
  'test/crdt/{rebase-order,replay,sequence-codec,snapshot,traces,typing}.test.ts',
  'test/documents/{fold-bytes,input,long-absence,warnings}.test.ts',
  'test/draws/{drand,sharing,thread}.test.ts',
  'test/execution/{digest,digest-documents,document-uploads,equal-seals,event-log,foreign-bytes}.test.ts',
  'test/execution/{history,key-index,modules-host,program-failures,records,sessions,tables,updates}.test.ts',
  'test/execution/signed/{leases,unsigned-bounds}.test.ts',
  'test/gateway/etcd/{acts,follower,kv-range,messages,protocol,range-stream}.test.ts',
  'test/gateway/http/{dashboard-rights,http2,site-silence}.test.ts',
  'test/gateway/yjs/{costly,damage,slow-link,unread}.test.ts',
  'test/mesh/{long-offline,oversized,rebasing}.test.ts',
  'test/net/{cluster-workers,plain-frames,sockets,tls,transport}.test.ts',
  'test/node/{ending,full-disk-at-entry,large-answers,modules-hardship,modules-setup,refusals}.test.ts',
  'test/node/{restore-programs,restored-clients,secret-names,store,watch}.test.ts',
  'test/node/auth/{compliance,lagging,open-connections,token-lifetime}.test.ts',
  'test/node/calls/renewal.test.ts',
  'test/node/ownership/node-and-client.test.ts',
  'test/node/recovery/survivors.test.ts',
  'test/node/replicas/clients.test.ts',
  'test/node/shutdown/process.test.ts',
  'test/node/trust/{bft,expiry,foreign-certificates,gateway,members,rotation,rotation-files,trust}.test.ts',
  'test/node/upgrade/cluster.test.ts',
  'test/replica/{idle,lease-bound,parts,snapshots,state-digest}.test.ts',
  'test/reports/{changes,gate,releases}.test.ts',
  'test/runner/plan/properties.test.ts',
  'test/runner/sources/ignore.test.ts',
  'test/service/brokers/conformance.test.ts',
  'test/service/call/faults.test.ts',
  'test/service/codecs/built-in-types.test.ts',
  'test/service/discovery/{conformance,dns-message}.test.ts',
  'test/service/http/connections.test.ts',
  'test/service/idempotency/crashes.test.ts',
  'test/service/queues/admission.test.ts',
  'test/service/serve/random.test.ts',
  'test/service/streams/{backlog,handover,losses,no-space,once-faults,retries}.test.ts',
  'test/service/wire/refusals.test.ts',
  'test/sim/{apps,auth,draws,encryption,lease-bound,runners}.test.ts',
  'test/sim/checkers/linearizable.test.ts',
  'test/sim/regressions/{ended-certificate,frozen-holder,member-table,repairing-member}.test.ts',
  'test/sim/world/run.test.ts',
  'test/disk/{adapters,crash,document-folder,log,state}.test.ts',
  'test/integrations/nest-job.test.ts',
  'test/sync/{clocks,closing,faults,job-deploys}.test.ts',
  'test/wasm/refusals.test.ts',
  'test/wire/command-session-model.test.ts',
]

/** `npm run test:long`: whole simulated runs, long random histories, clusters that sign, and programs in processes of their own. */
export const long = [
  'test/sync/calendar.test.ts',
  'test/mesh/devices.test.ts',
  'test/documents/{content,long-changes,parts,recent-history,storage-faults}.test.ts',
  'test/execution/damage.test.ts',
  'test/gateway/etcd/compatible.test.ts',
  'test/gateway/yjs/{large,long-messages,replacing}.test.ts',
  'test/node/health/stalls.test.ts',
  'test/node/moving/{bft,raft}.test.ts',
  'test/node/trust/restored-credentials.test.ts',
  'test/sim/divergence/divergence.test.ts',
  'test/node/load/shortages.test.ts',
  'test/sim/member-files.test.ts',
  'test/disk/etcd/snapshot.test.ts',
  'test/integrations/keyv-suite.test.ts',
  'test/sim/{cluster,activation,byzantine,gray,modules}.test.ts',
  'test/sim/mesh/*.test.ts',
  'test/sim/receipts/runs.test.ts',
  'test/sim/replicas/runs.test.ts',
  'test/consensus/simplex/simplex.test.ts',
  'test/replica/watch/guarantees.test.ts',
  'test/{model,execution}/**/*model.test.ts',
  'test/execution/hostile/*.test.ts',
  'test/disk/{damage,separated,window}.test.ts',
  'test/store/collections/types.test.ts',
  'test/store/loops/thorough.test.ts',
  'test/node/bft*.test.ts',
  'test/node/verify/{compliance,document-parts,faulty-member,identities,light-client,waits}.test.ts',
  'test/node/trust/bft-*.test.ts',
  'test/growth/{growth,lock-work,memory}.test.ts',
  'test/node/disk-room.test.ts',
  'test/replica/{catching-up,running-short}.test.ts',
  'test/client/stalled-member.test.ts',
  'test/node/guards/process.test.ts',
  'test/node/interruptions/cluster.test.ts',
  'test/sim/replay/*.test.ts',
  'test/sim/backup/*.test.ts',
  'test/node/backups/{continuous,erasure-faults,files,paths}.test.ts',
  'test/sim/scrubbing.test.ts',
  'test/node/draws/{dealing,drawing,hardship,readiness}.test.ts',
  'test/node/replicas/{archive,archive-check,archive-listings,archive-tokens}.test.ts',
  'test/node/replicas/environments.test.ts',
  'test/node/replicas/growing-obstacles.test.ts',
  'test/node/replicas/healing.test.ts',
  'test/node/replicas/interruptions.test.ts',
  'test/node/replicas/{stopping,voters}.test.ts',
  'test/node/replicas/{other-clusters,second-cluster}.test.ts',
  'test/node/directory-gone.test.ts',
  'test/examples/{guides-on-replicas,recipes,replicated-service}.test.ts',
  'test/node/loaded.test.ts',
  'test/node/ownership/hosts.test.ts',
  'test/node/recovery/{advice,command,endless-work}.test.ts',
  'test/node/thread/monitoring.test.ts',
  'test/node/thread/{lifetime,process}.test.ts',
  'test/cli/{dev,moved}.test.ts',
  'test/cli/bft-draws.test.ts',
  'test/reports/{full,search,steps}.test.ts',
  'test/compat/stored.test.ts',
  'test/documents/forged-folds.test.ts',
  'test/crdt/many-items.test.ts',
  'test/draws/large.test.ts',
  'test/wasm/hostile.test.ts',
  'test/guest/clang.test.ts',
  'test/guest/libraries.test.ts',
]

const all = ['test/**/*.test.ts', 'examples/**/*.test.ts']

/**
 * The patterns of a tier's files, or of all files without a tier. Where the command line names files, `quick` includes the slow ones,
 * so that `npm test -- FILE...` does not depend on that list.
 */
export function patternsOf(tier: string | undefined, namesFiles = false): { include: string[]; exclude: string[] } {
  const exclude = ['test/e2e/**']
  switch (tier) {
    case undefined:
      return { include: all, exclude }
    case 'quick':
      return { include: all, exclude: [...exclude, ...long, ...(namesFiles ? [] : slow)] }
    case 'slow':
      return { include: slow, exclude }
    case 'long':
      return { include: long, exclude }
    default:
      throw new Error(`the tier must be quick, slow or long, not "${tier}"`)
  }
}
