/** Mutants (deliberate bugs) of replicas that form and heal their own cluster. */
import type { Mutant } from './mutant.ts'

const confirmation = 'src/node/backups/archive/confirmation.ts'
const decisions = 'src/replica/discovery/decisions.ts'
const entry = 'src/replica/discovery/entry.ts'
const environment = 'src/replica/discovery/environment.ts'
const overlap = 'src/replica/discovery/overlap.ts'
const restorer = 'src/replica/discovery/restorer.ts'
const search = 'src/replica/discovery/peer-search.ts'
const lastWrites = 'src/node/backups/last-writes.ts'
const lastWritesStep = 'src/node/backups/last-writes-step.ts'
const autopilot = 'src/replica/voters/autopilot.ts'
const planner = 'src/replica/voters/planner.ts'

export const replicas: readonly Mutant[] = [
  {
    name: 'founds-despite-silence',
    why: 'a silent address may be a member of a cluster that goes on later',
    climate: 'replicas: frozen members',
    patches: [
      { file: decisions, find: 'if (survey.failures.length > 0) return wait(', replace: 'if (false) return wait(' },
      { file: entry, find: 'survey.failures.length === 0 && seen.join()', replace: 'seen.join()' },
    ],
    breaks: ['one cluster grants'],
  },
  {
    name: 'founds-beside-leaderless-members',
    why: 'members without a leader may elect one again',
    climate: 'replicas: leaderless members',
    patches: [
      {
        file: entry,
        find: 'const survey = await surveyor.survey()',
        replace: `const all = await surveyor.survey()
          const survey = { ...all, answers: new Map([...all.answers]
            .filter(([, one]) => one.clusterId === '' || one.isLeader ||
            one.founders.some(({ name }) => name === all.self.name))) }`,
      },
    ],
    breaks: ['one cluster grants'],
  },
  {
    name: 'unreachable-archive-is-empty',
    why: 'a fetch that fails leaves an empty folder too',
    climate: 'replicas: restored archive',
    patches: [
      {
        file: 'src/node/backups/archive/download.ts',
        find: "throw new NitroError('Unavailable', `the archive could not be fetched: ${messageOf(error)}`)",
        replace: 'return [] as T',
      },
      { file: confirmation, find: '(command ?? ship) === undefined', replace: 'true' },
    ],
    breaks: ['acknowledged is kept'],
  },
  {
    name: 'founds-during-the-fetch',
    why: 'the directory is empty until the restore has ended',
    climate: 'replicas: restored archive',
    patches: [
      {
        file: restorer,
        find: 'this.stage = await this.restore(signal)',
        replace: "this.stage = 'restored'; await this.restore(signal)",
      },
    ],
    breaks: ['acknowledged is kept'],
  },
  {
    name: 'two-restores-begin-at-one-revision',
    why: 'a restored cluster may be lost before it has shipped anything',
    climate: 'replicas: restored archive',
    patches: [{ file: 'src/node/backups/archive/fetch.ts', find: 'foundingsIn([...listing.records])', replace: '[]' }],
    breaks: ['tokens rise across clusters'],
  },
  {
    name: 'empty-listing-is-believed',
    why: 'a listing can fail without an error',
    climate: 'replicas: orderly stops',
    patches: [
      {
        file: restorer,
        find: 'if (!(await confirm(',
        replace: "if (kind !== 'empty' && !(await confirm(",
      },
    ],
    breaks: ['acknowledged is kept'],
  },
  {
    name: 'cut-listing-is-believed',
    why: 'a listing that is cut off shows an older point, which can be restored',
    climate: 'replicas: orderly stops',
    patches: [
      {
        file: confirmation,
        find: 'if (!hasGrown(first, second, this.ownRecords)) return true',
        replace: 'if (first.hasBackups || !hasGrown(first, second, this.ownRecords)) return true',
      },
    ],
    breaks: ['acknowledged is kept'],
  },
  {
    name: 'only-the-maker-ships-at-a-stop',
    why: 'the maker may stop first, while the others still acknowledge writes',
    climate: 'replicas: orderly stops',
    patches: [
      { file: lastWrites, find: 'void this.beginChain()', replace: "this.take({ type: 'chainFailed', retryAtMs: 0 })" },
    ],
    breaks: ['acknowledged is kept'],
  },
  {
    name: 'last-members-do-not-wait-for-the-archive',
    why: 'the last changes are still on their way when the disks vanish',
    climate: 'replicas: orderly stops',
    patches: [{ file: lastWritesStep, find: 'keepsWaiting(next, view, phase.sinceMs)', replace: 'false' }],
    breaks: ['acknowledged is kept'],
  },
  {
    name: 'majority-leaves-before-its-successors-appear',
    why: 'the remaining voter can neither go on nor let the archive be restored',
    climate: 'replicas: majority replaced',
    patches: [{ file: planner, find: 'status?.awaitsSuccessor === true', replace: 'false' }],
    breaks: ['members converge'],
  },
  {
    name: 'secret-alone-makes-an-environment',
    why: 'a second environment often keeps the secret of the first',
    climate: 'replicas: cloned environment',
    patches: [{ file: overlap, find: 'one.setting === other.setting ||', replace: 'true ||' }],
    breaks: ['copies stay apart'],
  },
  {
    name: 'one-record-joins-environments',
    why: 'an outdated record of DNS may lead to another environment',
    climate: 'replicas: cloned environment',
    patches: [{ file: overlap, find: 'addressesMin = 2', replace: 'addressesMin = 1' }],
    breaks: ['copies stay apart'],
  },
  {
    name: 'links-ignore-the-environment',
    why: 'a copy has valid keys, and needs no greeting to dial its member table',
    climate: 'replicas: cloned environment',
    patches: [
      { file: environment, find: 'if (await this.inquire(address)) return', replace: 'if (address) return' },
      {
        file: environment,
        find: 'if (hasDiscover(hello)) return this.has(hello.startId)',
        replace: 'if (hasDiscover(hello)) return true',
      },
    ],
    breaks: ['copies stay apart'],
  },
  {
    name: 'unlisted-replica-votes',
    why: 'the listed replicas can then all be empty, and found again, while the cluster lives',
    climate: 'replicas: rollout',
    patches: [
      {
        file: 'src/replica/discovery/discovery.ts',
        find: 'this.options.dns !== undefined || this.context.surveyor.isDiscoverable',
        replace: 'true',
      },
    ],
    breaks: ['one cluster grants'],
  },
  {
    name: 'dead-voter-dropped',
    why: 'without a successor the voters become fewer, and one more failure ends the quorum',
    climate: 'replicas: dead voter',
    patches: [
      {
        file: planner,
        find: '(one) => one.isVoter || isSuccessor(one)',
        replace: '(one) => (one.isVoter && !isGone(one)) || isSuccessor(one)',
      },
    ],
    breaks: ['voters stay at the target'],
  },
  {
    name: 'ready-before-the-swap',
    why: 'a rollout kills the second voter while the first still has its vote',
    climate: 'replicas: rollout by kills',
    patches: [{ file: autopilot, find: "leaderStatus.waitingFor !== ''", replace: 'false' }],
    breaks: ['rollouts keep quorum and key'],
  },
  {
    name: 'learner-leaves-unannounced',
    why: 'a learner exits while its promotion commits',
    climate: 'replicas: successor leaves',
    patches: [
      {
        file: autopilot,
        find: 'this.isLeaving = true',
        replace: `if (memberRole(this.member.configuration, this.member.selfId) === 'learner') return true
          this.isLeaving = true`,
      },
    ],
    breaks: ['rollouts keep quorum and key'],
  },
  {
    name: 'old-voter-exits-early',
    why: 'a voter that has not stored the end of the swap still needs the old voters',
    climate: 'replicas: loss after handover',
    patches: [{ file: planner, find: 'if (unflushedVoters(cluster).length > 0) return undefined', replace: '' }],
    breaks: ['rollouts keep quorum and key'],
  },
  {
    name: 'close-ignores-the-dealing',
    why: 'the holders of the key of draws exit before the new voters have their shares',
    climate: 'replicas: voters leave',
    patches: [
      { file: planner, find: 'if (cluster.isDealing) return undefined', replace: '' },
      { file: 'src/replica/voters/autopilot.ts', find: 'isHolder && this.isKeyAtStake', replace: 'false' },
    ],
    breaks: ['rollouts keep quorum and key'],
  },
  {
    name: 'damaged-replica-founds',
    why: 'an empty cluster takes the place of data that an operator could still recover',
    climate: 'replicas: all damaged',
    patches: [{ file: decisions, find: 'keepers.length > 0', replace: 'false' }],
    breaks: ['data is not discarded early'],
  },
  {
    name: 'revisions-start-at-zero',
    why: 'after a total loss, fencing tokens are lower than those that resources have seen',
    climate: 'replicas: total loss',
    patches: [{ file: decisions, find: 'Math.floor(wallMs) * 1_000', replace: '0' }],
    breaks: ['tokens rise across clusters'],
  },
  {
    name: 'sleeper-believes-nobody',
    why: 'a member that knows none of the present keys never learns of its removal',
    climate: 'replicas: sleeper',
    patches: [
      {
        file: search,
        find: 'const table = decodeTable(greeting.table)',
        replace: `const table = memberByName(this.addressBook.configuration, greeting.name) && decodeTable(greeting.table)`,
      },
    ],
    breaks: ['members converge'],
  },
  {
    name: 'lone-founder-stays',
    why: 'a founder whose fellows were replaced before the first election prevents every founding',
    climate: 'replicas: stalled founding',
    patches: [{ file: search, find: 'isUnused && goneMs >= startOverMs', replace: 'false' }],
    breaks: ['members converge'],
  },
  {
    name: 'addresses-not-updated',
    why: 'when all addresses change at once, there is no leader to record the new ones',
    climate: 'replicas: new addresses',
    patches: [{ file: search, find: 'this.addressBook.setHint(member, address)', replace: '' }],
    breaks: ['members converge'],
  },
]
