/** Mutants (deliberate bugs) of the handling of gray failures, and of disks that fill. */
import type { Mutant } from './mutant.ts'

export const gray: readonly Mutant[] = [
  {
    name: 'stalled-leader-stays',
    why: 'a leader whose disk hangs goes on sending heartbeats, so nobody replaces it',
    climate: 'hung disk',
    patches: [
      {
        file: 'src/replica/health/health.ts',
        find: 'this.reasons.size > 0 && isMuchFaster(others, report.slowness)',
        replace: 'false',
      },
    ],
    breaks: ['requests end in time'],
  },
  {
    name: 'silent-link-kept',
    why: 'one link to a peer delivers nothing, and is never replaced because the other one works',
    climate: 'silent peers',
    patches: [
      {
        file: 'src/replica/members/links.ts',
        find: 'if (monitor.isSilent) peer.dialers',
        replace: 'if (false) peer.dialers',
      },
    ],
    breaks: ['requests end in time'],
  },
  {
    name: 'unheard-link-kept',
    why: 'only the end that cannot dial notices that a link is silent in one direction',
    climate: 'silent peers',
    patches: [{ file: 'src/replica/members/link-monitor.ts', find: 'payload[0] === notHearing[0]', replace: 'false' }],
    breaks: ['requests end in time'],
  },
  {
    name: 'look-ups-pile-up',
    why: "abandoned look-ups of a dead member's name take all threads, and keep the living members apart",
    climate: 'hung look-up',
    patches: [
      {
        file: 'net/link/name-resolver.ts',
        find: '    const startMs = clock.monotonicMs()\n',
        replace: '    const startMs = 0\n    return this.options.lookUp(host)\n',
      },
    ],
    breaks: ['requests end in time'],
  },
  {
    name: 'names-wait-for-each-other',
    why: 'every name waits for the one look-up that hangs',
    climate: 'hung look-up',
    patches: [
      {
        file: 'net/link/name-resolver.ts',
        find: 'scheduler.after(waitMs, begin)',
        replace: 'scheduler.after(1e9, begin)',
      },
    ],
    breaks: ['requests end in time'],
  },
  {
    name: 'client-never-leaves',
    why: 'a client waits at a member that is cut off, although the others serve',
    climate: 'cut off bft',
    patches: [
      { file: 'src/client/connector.ts', find: 'this.leave(connection, signal)', replace: 'Promise.resolve()' },
    ],
    breaks: ['requests end in time'],
  },
  {
    name: 'deposed-leader-holds-writes',
    why: 'a client has found the new leader, but its writes wait at the old one',
    climate: 'cut off',
    patches: [{ file: 'src/client/connection.ts', find: '      this.abandonRequests()\n', replace: '' }],
    breaks: ['requests end in time'],
  },
  {
    name: 'shortage-ignored',
    why: 'the state grows although no quorum has room for it',
    climate: 'all disks fill',
    patches: [
      {
        file: 'execution/space/space.ts',
        find: 'blocking !== undefined && !this.passesShortage(growth)',
        replace: 'false',
      },
    ],
    breaks: ['refusals match shortages'],
  },
  {
    name: 'one-short-member-blocks',
    why: 'one member with a small disk stops the writes of a healthy majority',
    climate: 'one disk fills',
    patches: [
      {
        file: 'execution/space/shortages.ts',
        find: 'this.all.find(({ blocksGrowth }) => blocksGrowth)',
        replace: 'this.all[0]',
      },
    ],
    breaks: ['refusals match shortages'],
  },
  {
    name: 'shortage-not-withdrawn',
    why: 'growth is still refused when the members have room again',
    climate: 'all disks fill',
    patches: [
      {
        file: 'execution/space/shortages.ts',
        find: '    this.load(reports.slice(',
        replace: '    if (report.resource !== undefined) this.load(reports.slice(',
      },
    ],
    breaks: ['refusals match shortages'],
  },
  {
    name: 'reserve-not-released',
    why: 'a member waits on a full disk while it holds the room that it has kept for this case',
    climate: 'all disks fill',
    patches: [{ file: 'src/disk/space/disk-space.ts', find: 'await this.reserve.release(missingBytes)', replace: '' }],
    breaks: ['requests end in time'],
  },
  {
    name: 'full-disk-ends-member',
    why: 'a member ends when another program has taken the room of its reserve',
    climate: 'no room',
    patches: [{ file: 'src/disk/space/disk-space.ts', find: 'if (!(await this.waitForRoom())) ', replace: '' }],
    breaks: ['nodes stay up'],
  },
]
