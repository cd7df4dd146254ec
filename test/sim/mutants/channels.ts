/** Mutants (deliberate bugs) in which channels lose, double or leak messages. */
import type { TestedMutant, Tests } from './mutant.ts'

const peers = 'src/node/channels/peers.ts'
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
    'fill-the-link',
    'entries of the log wait behind a whole burst',
    peers,
    'peer.windowBytes < channelLimits.windowBytes',
    'true',
    { file: 'test/channels/burst.test.ts', only: 'a write overtakes' },
  ),
]
