/** Deploys, kills and freezes the servers of a chat that does not catch the errors of `fetchSockets`. */
import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { redisVersion } from '../../../bench/redis/server.ts'
import { installed, linkPackages, packedPrevious } from '../../compat/builds.ts'
import { type ScenarioContext, TestProcess, expect, freePorts, sleep } from '../harness/index.ts'
import { CarelessChat, currentProgram } from './careless-chat.ts'

interface Fault {
  readonly name: string
  run(chat: CarelessChat): Promise<void>
}

/** Longer than the five seconds after which Socket.IO gives a call up. */
const outageMs = 6_000

function faults(isShort: boolean): Fault[] {
  const kills = Array.from({ length: isShort ? 2 : 10 }, (_, count) => ({
    name: `kill ${count + 1}, of server ${(count + 3) % 4}`,
    async run(chat: CarelessChat) {
      await chat.servers[(count + 3) % 4].kill()
      // Every other server is back before the others have given it up.
      if (count % 2 === 0) await sleep(outageMs)
      await chat.restart((count + 3) % 4)
      if (count % 2 === 1) await sleep(outageMs)
    },
  }))
  const freezes = Array.from({ length: isShort ? 1 : 5 }, (_, count) => ({
    name: `freeze ${count + 1}, of server ${count % 4}`,
    async run(chat: CarelessChat) {
      chat.servers[count % 4].pause()
      await sleep(count === 4 ? 2 * outageMs : outageMs)
      chat.servers[count % 4].resume()
    },
  }))
  return [...kills, ...freezes]
}

/** Returns the lines that pages have missed meanwhile. */
async function outlast(chat: CarelessChat, { run }: Fault): Promise<{ all: number; silently: number }> {
  await run(chat)
  const endMs = performance.now()
  await chat.settle()
  const missed = chat.missed(endMs)
  chat.forgetLines(endMs)
  return missed
}

export async function checkFailures({ report, directory }: ScenarioContext, isShort: boolean): Promise<void> {
  const { project } = await installed(join(directory, 'previous'), packedPrevious().archive, [])
  const folder = join(project, 'chat')
  mkdirSync(folder)
  linkPackages(folder, ['socket.io', 'socket.io-adapter', '@socket.io/redis-adapter', 'redis'])
  copyFileSync(currentProgram, join(folder, 'server.ts'))
  await using chat = await CarelessChat.start(directory, join(folder, 'server.ts'))
  await chat.settle()
  // A client of the previous release loses the answers to its calls when its member closes, so it goes first.
  const deploys = [3, 0, 1, 2].map((at) => ({ name: `the deploy of server ${at}`, run: () => chat.deploy(at) }))
  for (const fault of [...deploys, ...faults(isShort)]) {
    await report.check(`no other server ends, and no line is missed without a gap: ${fault.name}`, async () => {
      const { all, silently } = await outlast(chat, fault)
      const [ended] = chat.ended
      expect(ended === undefined, () => `server ${ended} has ended:\n${chat.servers[ended].tail(20)}`)
      expect(silently === 0, `${silently} lines were missed without a gap`)
      return `${all} lines missed`
    })
  }
}

export async function compareWithRedis({ report, directory }: ScenarioContext, isShort: boolean): Promise<void> {
  if (redisVersion() === undefined) return void process.stdout.write('left out: redis-server is not in PATH\n')
  const [port] = await freePorts(1)
  const redis = new TestProcess('redis-server', ['--bind', '127.0.0.1', '--port', String(port), '--save', ''], {
    cwd: directory,
  })
  await redis.wrote(/Ready to accept/)
  await using chat = await CarelessChat.start(directory, currentProgram, { REDIS_PORT: String(port) })
  for (const fault of faults(isShort)) {
    await report.check(`on Redis: ${fault.name}`, async () => {
      const { all } = await outlast(chat, fault)
      const ended = new Set<number>()
      const reason = /Error: .*/.exec(chat.servers[chat.ended[0]]?.err ?? '')?.[0]
      while (chat.ended.length > 0) {
        for (const at of chat.ended) ended.add(at)
        await Promise.all(chat.ended.map((at) => chat.restart(at)))
        await chat.settle()
      }
      chat.forgetLines(Infinity)
      return ended.size > 0 ? `${ended.size} have ended by themselves: ${reason}` : `all survive, ${all} lines missed`
    })
  }
  await redis.kill()
}
