/** Divides the test files by how long they take. `npm test` runs every file that is in neither `slow` nor `long`. */

/** `npm run test:slow`, a step of the gate: files that take more than about two seconds. */
export const slow = [
  'test/{api-reference,build,docs,imports}.test.ts',
  'test/cli/{bft-status,draws,help,manifest,moved,password,program}.test.ts',
  'test/cli/{proposals,revert,revert-model,run,voice}.test.ts',
  'test/client/shared/{faults,rights}.test.ts',
  'test/crdt/{compaction,doc-past,ledger-large,text,typing}.test.ts',
  'test/dashboard/keys.test.ts',
  'test/documents/{long-changes,parts,recent-history}.test.ts',
  'test/draws/verify.test.ts',
  'test/execution/{damage,digest,digest-documents,document-uploads,equal-seals,history,modules-host}.test.ts',
  'test/execution/{sessions,space,streams}.test.ts',
  'test/gateway/etcd/{auth,moved,range-stream,watch}.test.ts',
  'test/gateway/http/http2.test.ts',
  'test/gateway/yjs/{gateway,hocuspocus,large,replacing,rights,unread}.test.ts',
  'test/mesh/{devices,long-offline,mesh,oversized}.test.ts',
  'test/net/{cluster-workers,plain-frames,transport}.test.ts',
  'test/node/{audit-recorder,ending,modules,modules-setup,owner,refusals,restore-programs}.test.ts',
  'test/node/{restored-clients,settings,watch}.test.ts',
  'test/node/auth/{auth,client,compliance,oidc}.test.ts',
  'test/node/backups/schedule.test.ts',
  'test/node/health/{catch-up,stalls}.test.ts',
  'test/node/moving/{bft,raft}.test.ts',
  'test/node/recovery/{command,survivors}.test.ts',
  'test/node/replicas/{clients,founding}.test.ts',
  'test/node/thread/interface.test.ts',
  'test/node/trust/{bft,expiry,foreign-certificates,gateway,rotation,trust}.test.ts',
  'test/options/behaviour.test.ts',
  'test/replica/snapshots.test.ts',
  'test/runner/deploy/deploy.test.ts',
  'test/runner/host/host.test.ts',
  'test/runner/plan/properties.test.ts',
  'test/runner/prepare/preparer.test.ts',
  'test/runner/sources/{folder,ignore}.test.ts',
  'test/server/login-routes.test.ts',
  'test/service/brokers/{conformance,retention}.test.ts',
  'test/service/discovery/{conformance,dns-message}.test.ts',
  'test/service/grpc/app.test.ts',
  'test/service/idempotency/crashes.test.ts',
  'test/service/streams/{backlog,groups,once,retries,stream}.test.ts',
  'test/sim/{draws,lease-bound,modules}.test.ts',
  'test/sim/divergence/divergence.test.ts',
  'test/storage/{crash,state}.test.ts',
  'test/storage/etcd/snapshot.test.ts',
  'test/store/collections/collection.test.ts',
  'test/sync/{clocks,jobs}.test.ts',
  'test/tracing/services.test.ts',
  'test/wasm/refusals.test.ts',
]

/** `npm run test:long`: whole simulated runs, long random histories, clusters that sign, and programs in processes of their own. */
export const long = [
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
  'test/node/disk-room.test.ts',
  'test/replica/{catching-up,running-short}.test.ts',
  'test/client/stalled-member.test.ts',
  'test/node/guards/process.test.ts',
  'test/node/interruptions/cluster.test.ts',
  'test/sim/replay/*.test.ts',
  'test/sim/scrubbing.test.ts',
  'test/node/draws/*.test.ts',
  'test/node/replicas/healing.test.ts',
  'test/node/replicas/interruptions.test.ts',
  'test/node/replicas/voters.test.ts',
  'test/examples/{recipes,replicated-service}.test.ts',
  'test/node/loaded.test.ts',
  'test/node/recovery/endless-work.test.ts',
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
