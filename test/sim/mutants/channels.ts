/** Mutants (deliberate bugs) in which channels lose, double or leak messages. */
import type { TestedMutant, Tests } from './mutant.ts'

const peers = 'src/node/channels/peers.ts'
const queue = 'src/channels/request-queue.ts'
const pack = 'src/node/channels/pack.ts'
const packs = (only: string): Tests => ({ file: 'test/channels/packs.test.ts', only })
const simulation = { file: 'test/channels/simulation.test.ts' }
const gaps = (only: string): Tests => ({ file: 'test/channels/gaps.test.ts', only })

function mutant(name: string, why: string, file: string, find: string, replace: string, tests: Tests = simulation) {
  return { name: `channels-${name}`, why, patches: [{ file, find, replace }], tests }
}

export const channels: readonly TestedMutant[] = [
  mutant(
    'hide-holes',
    'what a member has dropped for another is lost silently',
    peers,
    'message.index > peer.next',
    'false',
    gaps('behind a slow link'),
  ),
  mutant(
    'hide-outages',
    'a subscriber behind a partition trusts its cache for as long as that lasts',
    peers,
    'away.push(peer)',
    'void away',
    gaps('is reported while it lasts'),
  ),
  mutant(
    'hide-restarts',
    'what a member had not sent when it died is lost silently',
    peers,
    'peer.release(Infinity)\n    this.listener.gap()',
    'peer.release(Infinity)',
    gaps('restarts at once'),
  ),
  mutant(
    'hide-reconnects',
    'a client is not told what it has missed before it subscribed again',
    'src/channels/channel-client.ts',
    'if (error === undefined) return subscriptions.gap(name)',
    'if (error === undefined) return',
    gaps('subscribes again after a reconnect'),
  ),
  mutant(
    'deliver-repetitions',
    'a message that its sender repeats at another member arrives twice',
    'src/channels/subscriptions.ts',
    'this.senders.set(sender, sequence)',
    '',
    gaps('repeats a message at another node'),
  ),
  mutant(
    'deliver-after-revocation',
    'a user gets messages until the next review of permissions',
    'src/node/channels/relay.ts',
    'if (!this.keeps(client, name)) continue',
    '',
  ),
  mutant(
    'hide-overflow',
    'a slow client is not told what its queue has dropped',
    'src/node/channels/outlet.ts',
    'this.clear()\n      this.gap()',
    'this.clear()',
    gaps('a paused client'),
  ),
  mutant(
    'hide-failed-publishes',
    'subscribers are not told of a message that its sender has given up',
    queue,
    'if (!this.admit(request)) this.requests.delete(request)',
    'this.requests.delete(request)',
  ),
  mutant(
    'forget-refused-losses',
    'a sender that is permitted again goes on without a gap',
    queue,
    'if (error !== undefined) this.untold.add(name)',
    '',
    gaps('for lack of permission'),
  ),
  mutant(
    'hide-frozen-members',
    'a frozen member is no gap until its links are closed',
    peers,
    'this.replica.links.silentMs(name)',
    '0',
    gaps('a frozen member'),
  ),
  mutant(
    'hide-refusals',
    'a client that is refused for good waits for its time limits',
    'src/client/client.ts',
    '(this.network.refusal ?? error)',
    'error',
    { file: 'test/channels/refusals.test.ts' },
  ),
  mutant(
    'miscount-packs',
    'a receiver takes each pack for a hole',
    'src/node/channels/peers.ts',
    '? message.count :',
    '? 1 :',
    packs('travel in one frame'),
  ),
  mutant(
    'pass-whole-packs',
    "a client gets the other channels' messages of a pack",
    pack,
    'positions.length === this.messages.length',
    'true',
    packs('only the messages that it may read'),
  ),
  mutant(
    'lose-unpacked-messages',
    'a member that does not read packs gets nothing of them',
    peers,
    'Pack.decode(decoded.pack)?.singles() ?? []',
    '[]',
  ),
  mutant(
    'fill-the-link',
    'entries of the log wait behind a whole burst',
    peers,
    'peer.windowBytes < channelLimits.windowBytes',
    'true',
    { file: 'test/channels/burst.test.ts', only: 'a write overtakes' },
  ),
]
