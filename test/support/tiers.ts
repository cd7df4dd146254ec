/** Divides the test files by how long they take. `npm test` runs every file that is in neither `slow` nor `long`. */

/** `npm run test:slow`, a step of the gate: files that take more than a second or two. */
export const slow = [
  'test/stores/sessions.test.ts',
  'test/{api-reference,build,docs,imports,type-assertions}.test.ts',
  'test/access/matrix.test.ts',
  'test/cli/{bft-status,call,draws,help,locks,manifest,moved}.test.ts',
  'test/cli/{password,program,proposals,revert,revert-copy,revert-model,run}.test.ts',
  'test/cli/{trust-revoke,voice}.test.ts',
  'test/client/{cut-off,reliability,store}.test.ts',
  'test/client/shared/{faults,rights}.test.ts',
  'test/consensus/schedule.test.ts',
  'test/crdt/{browser,compaction,doc-past,kernel,ledger,ledger-large,replay}.test.ts',
  'test/crdt/{sequence-codec,snapshot,text,tree,typing}.test.ts',
  'test/dashboard/{keys,records}.test.ts',
  'test/documents/{cluster,fold,fold-bytes,input,long-changes,parts,recent-history}.test.ts',
  'test/documents/warnings.test.ts',
  'test/draws/{sharing,thread,verify}.test.ts',
  'test/execution/{damage,digest,digest-documents,document-uploads,documents,equal-seals,event-log}.test.ts',
  'test/execution/{foreign-bytes,history,modules,modules-host,program-surface,records,sessions}.test.ts',
  'test/execution/{space,streams,streams-jobs,tables,updates}.test.ts',
  'test/execution/auth/gate.test.ts',
  'test/execution/signed/leases.test.ts',
  'test/gateway/etcd/{acts,auth,kv,kv-range,messages,moved,protocol}.test.ts',
  'test/gateway/etcd/{compatible,range-stream,watch}.test.ts',
  'test/gateway/http/{certificates,dashboard-rights,http2,sites}.test.ts',
  'test/gateway/yjs/{costly,damage,gateway,hocuspocus,large,replacing,rights}.test.ts',
  'test/gateway/yjs/unread.test.ts',
  'test/mesh/{long-offline,mesh,oversized,revocation}.test.ts',
  'test/net/{cluster-workers,plain-frames,sockets,tls,transport}.test.ts',
  'test/node/{audit-recorder,ending,large-answers,leases,modules,modules-hardship,modules-setup}.test.ts',
  'test/node/{owner,refusals,restore-programs,restored-clients,settings,store,streams}.test.ts',
  'test/node/watch.test.ts',
  'test/node/auth/{auth,client,compliance,lagging,oidc,open-connections}.test.ts',
  'test/node/backups/schedule.test.ts',
  'test/node/calls/*.test.ts',
  'test/node/health/{catch-up,stalls}.test.ts',
  'test/node/moving/{bft,raft}.test.ts',
  'test/node/recovery/{command,survivors}.test.ts',
  'test/node/replicas/{clients,founding}.test.ts',
  'test/node/thread/interface.test.ts',
  'test/node/trust/{bft,devices,expiry,foreign-certificates,gateway,members,rotation}.test.ts',
  'test/node/trust/{restored-credentials,rotation-files,trust}.test.ts',
  'test/options/behaviour.test.ts',
  'test/proofs/{epochs,operators}.test.ts',
  'test/replica/{lease-bound,snapshots,state-digest}.test.ts',
  'test/runner/plan/{planner,properties}.test.ts',
  'test/runner/sources/{folder,ignore}.test.ts',
  'test/server/login-routes.test.ts',
  'test/service/app.test.ts',
  'test/service/adapters/choice.test.ts',
  'test/service/brokers/{conformance,retention}.test.ts',
  'test/service/call/{faults,retries}.test.ts',
  'test/service/codecs/built-in-types.test.ts',
  'test/service/config/formats.test.ts',
  'test/service/discovery/{conformance,dns-message}.test.ts',
  'test/service/grpc/app.test.ts',
  'test/service/http/connections.test.ts',
  'test/service/idempotency/crashes.test.ts',
  'test/service/records/compliance.test.ts',
  'test/service/streams/{backlog,delays,groups,handover,no-space,once,retries}.test.ts',
  'test/service/streams/{rewind,stream}.test.ts',
  'test/service/wire/refusals.test.ts',
  'test/sim/{apps,auth,draws,lease-bound,modules,runners}.test.ts',
  'test/sim/checkers/linearizable.test.ts',
  'test/sim/divergence/divergence.test.ts',
  'test/sim/regressions/{ended-certificate,frozen-holder,member-table,repairing-member}.test.ts',
  'test/sim/world/run.test.ts',
  'test/storage/{adapters,backup,crash,document-folder,log,scrub,state}.test.ts',
  'test/store/collections/{collection,mirror}.test.ts',
  'test/sync/job-deploys.test.ts',
  'test/sync/{clocks,closing,faults,jobs,reentrancy}.test.ts',
  'test/tracing/services.test.ts',
  'test/wasm/refusals.test.ts',
  'test/wire/command-session-model.test.ts',
]

/** `npm run test:long`: whole simulated runs, long random histories, clusters that sign, and programs in processes of their own. */
export const long = [
  'test/sync/calendar.test.ts',
  'test/mesh/devices.test.ts',
  'test/node/load/shortages.test.ts',
  'test/sim/member-files.test.ts',
  'test/storage/etcd/snapshot.test.ts',
  'test/stores/{keyv,keyv-suite,nest}.test.ts',
  'test/sim/{cluster,activation,byzantine,gray}.test.ts',
  'test/sim/mesh/*.test.ts',
  'test/sim/receipts/runs.test.ts',
  'test/sim/replicas/runs.test.ts',
  'test/consensus/simplex/simplex.test.ts',
  'test/replica/watch/guarantees.test.ts',
  'test/{model,execution}/**/*model.test.ts',
  'test/execution/hostile/*.test.ts',
  'test/storage/{damage,separated,window}.test.ts',
  'test/store/collections/types.test.ts',
  'test/node/bft*.test.ts',
  'test/node/verify/*.test.ts',
  'test/node/trust/bft-*.test.ts',
  'test/growth/growth.test.ts',
  'test/node/disk-room.test.ts',
  'test/replica/{catching-up,running-short}.test.ts',
  'test/client/stalled-member.test.ts',
  'test/node/guards/process.test.ts',
  'test/node/interruptions/cluster.test.ts',
  'test/sim/replay/*.test.ts',
  'test/sim/backup/*.test.ts',
  'test/node/backups/{archive,continuous,files}.test.ts',
  'test/sim/scrubbing.test.ts',
  'test/node/draws/*.test.ts',
  'test/node/replicas/environments.test.ts',
  'test/node/replicas/healing.test.ts',
  'test/node/replicas/interruptions.test.ts',
  'test/node/replicas/voters.test.ts',
  'test/node/replicas/{other-clusters,restoring}.test.ts',
  'test/node/directory-gone.test.ts',
  'test/examples/{recipes,replicated-service}.test.ts',
  'test/node/loaded.test.ts',
  'test/node/recovery/endless-work.test.ts',
  'test/node/thread/monitoring.test.ts',
  'test/node/thread/{lifetime,process}.test.ts',
  'test/cli/dev.test.ts',
  'test/cli/bft-draws.test.ts',
  'test/reports/steps.test.ts',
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
      throw new Error(`NITROSTATE_TESTS must be quick, slow or long, not "${tier}"`)
  }
}
