/**
 * Runs Socket.IO chats on three replicas.
 *
 * `talk`: each replica is in a network namespace of its own, and has a client with WebSockets and one with long-polling; two have a
 * page in Chromium. All keep talking through a rolling deploy and a killed leader, and between replicas that stay up no line may be lost,
 * doubled or reordered. Needs Linux with ip, nft, unshare, nsenter and chromium, and root or user namespaces.
 *
 * `failures`: the handlers of three replicas and a client await `fetchSockets` without a catch, through a rolling deploy from the
 * previous release, ten kills and five freezes. `--short` has two kills and one freeze. Needs NITROSTATE_RELEASES.
 *
 * `redis`: the same chat and failures on @socket.io/redis-adapter, for comparison. Needs redis-server.
 */
import { fileURLToPath } from 'node:url'
import { checkFailures, compareWithRedis } from './chat/failures.ts'
import { checkTalk } from './chat/talk.ts'
import { chosenParts, main } from './harness/index.ts'
import { isInOwnNamespace, runInOwnNamespace, whyUnsupported } from './partitions/network.ts'

const { chosen, isShort } = chosenParts('chat', { talk: checkTalk, failures: checkFailures, redis: compareWithRedis })
const others = chosen.filter(([name]) => name !== 'talk')

if (isInOwnNamespace()) await main('chat', checkTalk)
if (others.length < chosen.length) {
  const reason = whyUnsupported()
  if (reason !== undefined) process.stdout.write(`left out: ${reason}\n`)
  const code = reason === undefined ? await runInOwnNamespace(fileURLToPath(import.meta.url)) : 0
  if (code !== 0 || others.length === 0) process.exit(code)
}

await main('chat', async (context) => {
  for (const [name, check] of others) {
    context.report.section(name)
    await check(context, isShort)
  }
})
