/** One application on @nestjs/bullmq, with bull-board, passes the same checks on Redis and on a node. */
import { deepStrictEqual } from 'node:assert'
import { readFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { transformSync } from 'esbuild'
import { redisVersion } from '../../../bench/redis/server.ts'
import { type Report, TestProcess, expect, freePorts, until } from '../harness/index.ts'
import { type Folder, Workspace } from '../toolchains/workspace.ts'
import { checkBoard } from './board.ts'

const packages = [
  ...['common', 'core', 'platform-express'].map((name) => `@nestjs/${name}@11.2.16`),
  ...['@nestjs/bullmq@12.0.2', '@bull-board/api@9.16.0', '@bull-board/express@9.16.0', 'bullmq@6.9.14'],
  ...['reflect-metadata@0.2.2', 'rxjs@7.8.2'],
]

export async function nest(report: Report, directory: string): Promise<void> {
  const workspace = await Workspace.make(directory)
  const project = await workspace.empty('application').install(workspace.archive, ...packages)
  await project.run('npm pkg set type=module')
  for (const name of ['main', 'mails']) {
    const source = readFileSync(new URL(`programs/${name}.mts`, import.meta.url), 'utf8')
    const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } }
    project.write(`${name}.js`, transformSync(source, { loader: 'ts', tsconfigRaw }).code)
  }
  // No client of Redis is installed yet.
  await report.group('on NitroState', (group) => checkApplication(group, project, ''))
  if (redisVersion() === undefined) return report.note('left out: the same on Redis, as redis-server is not in PATH')
  await project.install('ioredis@5.11.1')
  const [port] = await freePorts(1)
  const settings = ['--bind', '127.0.0.1', '--port', String(port), '--save', '']
  const redis = new TestProcess('redis-server', settings, { cwd: directory })
  await redis.wrote(/Ready to accept/)
  await report.group('on Redis', (group) => checkApplication(group, project, `redis://127.0.0.1:${port}`))
  await redis.kill()
}

async function checkApplication(report: Report, project: Folder, redisUrl: string): Promise<void> {
  const [port] = await freePorts(1)
  const origin = `http://127.0.0.1:${port}`
  const start = async (): Promise<TestProcess> => {
    const environment = { ...project.env, PORT: String(port), REDIS_URL: redisUrl }
    const child = new TestProcess(process.execPath, ['main.js'], { cwd: project.path, environment })
    await child.wrote(/^ready$/m)
    return child
  }
  const post = async (path: string, body = {}) => {
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    return (await fetch(`${origin}/mails${path}`, init)).json()
  }
  const reaches = async (wanted: object): Promise<void> => {
    let found
    const isReached = async (): Promise<boolean> => {
      const { counts, ...rest } = await (await fetch(`${origin}/mails`)).json()
      found = { ...counts, ...rest }
      return isDeepStrictEqual(found, { ...found, ...wanted })
    }
    await until(`the queue has ${JSON.stringify(wanted)}`, isReached, { why: () => JSON.stringify(found) })
  }
  let application = await start()
  let digestId = ''

  await report.check(
    'a processor runs and retries jobs, and the listeners of worker and queue hear of it',
    async () => {
      await post('', { name: 'welcome', data: { to: 'ada', failures: 1 }, options: { attempts: 2, backoff: 50 } })
      await post('', { name: 'invoice', data: { to: 'max', failures: 1 } })
      await post('', { name: 'reminder', data: { to: 'kim' }, options: { delay: 3_600_000 } })
      const seen = [
        'the queue has the result sent to ada',
        'the worker has failed invoice',
        'the worker has failed welcome',
      ]
      await reaches({ seen, completed: 1, failed: 1, delayed: 2 })
    },
  )
  await report.check('a request waits for the result of a flow', async () => {
    const { id, result } = await post('/digest')
    deepStrictEqual(result, ['sent to bob', 'sent to eve'])
    digestId = id
  })
  await report.check(
    'a shutdown lets the running job finish, and a restart finds all jobs and one schedule',
    async () => {
      await post('', { name: 'slow', data: { to: 'tom', ms: 1_500 } })
      await application.wrote(/starts slow/)
      await application.stop()
      const { out, err } = application
      application = await start()
      expect(out.includes('completed slow') && !/error/i.test(out + err), out + err)
      await reaches({ completed: 5, failed: 1, delayed: 2, active: 0, waiting: 0 })
    },
  )
  await checkBoard(report, { url: `${origin}/board`, digestId, reaches })
  await application.stop()
}
