/** The recipes for NestJS, and the move of a whole application from Redis. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { io } from 'socket.io-client'
import { Section } from '../day/manual.ts'
import { expect, root, until, within } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Workspace } from '../toolchains/workspace.ts'
import { Fleet, checkRecipe, readProgram } from './fleet.ts'
import { withRedis } from './redis-server.ts'

const flags = '--module nodenext --strict --skipLibCheck --experimentalDecorators --emitDecoratorMetadata --types node'
const tsc = `node '${join(root, 'node_modules/typescript/bin/tsc')}' ${flags}`

function packagesOf(version: string, ...more: string[]): string[] {
  const names = ['core', 'common', 'platform-express', ...more]
  return [...names.map((name) => `@nestjs/${name}@${version}`), 'rxjs@7.8.2', 'reflect-metadata@0.2.2']
}

/** The newest Nest, as an ES module. */
export async function nest(report: Report, workspace: Workspace): Promise<void> {
  const project = await workspace
    .empty('nest')
    .install(workspace.archive, ...packagesOf('12.9.0', 'testing'), 'jest@30')
  project.write('main.mts', project.saveRecipe('NestJS', 'main.ts'))
  await checkRecipe(report, { project, build: `${tsc} main.mts`, start: 'node main.mjs' })
  project.write('module.test.js', readProgram('nest-jest.cjs'))
  await report.check("Nest's testing module works under Jest", () =>
    project.run('NODE_OPTIONS=--experimental-vm-modules node_modules/.bin/jest', '2 passed'),
  )
}

/** The Nest before it, in CommonJS, and without `enableShutdownHooks`. */
export async function nestCommonJs(report: Report, workspace: Workspace): Promise<void> {
  const project = await workspace.empty('nest-commonjs').install(workspace.archive, ...packagesOf('11.2.16'))
  project.write('main.ts', project.saveRecipe('NestJS', 'main.ts').replace('.enableShutdownHooks()', ''))
  await checkRecipe(report, { project, build: `${tsc} main.ts`, start: 'node main.js' })
}

const applicationPackages = [
  ...packagesOf('11.2.16', 'websockets', 'platform-socket.io'),
  ...['@nestjs/bullmq@11.0.5', '@nestjs/cache-manager@3', '@nestjs/throttler@6.8.0', 'bullmq@6.9.14', 'ioredis@5.11.1'],
  ...['cache-manager@7.2.9', 'keyv@5.6.0', 'express-session@1.19.0', '@types/express-session@1.19.0'],
  ...['@keyv/redis@5.1.6', '@nest-lab/throttler-storage-redis@1.2.0', '@socket.io/redis-adapter@8.3.0'],
  ...['connect-redis@9.0.0', 'redis@5.12.5', 'socket.io-adapter@2.5.9'],
]

function withModule(main: string): string {
  const options = "{ discover: process.env.DISCOVER, joinSecret: process.env.JOIN_SECRET, dataDir: 'data' }"
  const imports = main.replace('...modules]', `...modules, NitroStateModule.forRoot(${options})]`)
  return `import { NitroStateModule } from 'nitrostate/nestjs'\n${imports}`
}

export async function nestFromRedis(report: Report, workspace: Workspace): Promise<void> {
  const project = await workspace.empty('nest-from-redis').install(workspace.archive, ...applicationPackages)
  const fleet = await Fleet.of({ project, start: 'node main.js' })
  const all = [0, 1, 2]
  const call = (index: number, method: string, path: string, cookie = '') =>
    fetch(`${fleet.url(index)}/${path}`, { method, headers: { cookie } })
  const read = async (index: number, path: string, cookie = '') => (await call(index, 'GET', path, cookie)).text()
  const lines = (): string[] => readFileSync(join(project.path, 'log'), 'utf8').split('\n')
  const countOf = (line: string): number => lines().filter((one) => one === line).length
  const logged = (line: string) => until(`"${line}" is logged`, () => countOf(line) > 0, { why: () => fleet.output(0) })
  const mails = ['first', 'second', 'third']
  let cookie = ''

  await withRedis(report, project.path, async (url) => {
    Object.assign(project.env, { REDIS_URL: url, SESSION_SECRET: 'a secret of this test' })
    project.write('log', '')
    project.write('main.ts', readProgram('nest-main.cts'))
    project.write('shared-state.ts', readProgram('nest-on-redis.cts'))
    await project.run(`${tsc} main.ts`)
    await fleet.start(0)
    cookie = (await call(0, 'POST', 'login/ada')).headers.get('set-cookie').split(';')[0]
    for (const name of mails) await call(0, 'POST', `mails/${name}/10000`)
    await fleet.kill()
    expect(countOf('mail first') === 0, 'the old application has sent a mail before it was due')

    project.write('main.ts', withModule(readProgram('nest-main.cts')))
    project.saveRecipe('NestJS', 'shared-state.ts')
    await project.run(`${tsc} main.ts`)
    await Promise.all(all.map((index) => fleet.start(index)))
    const commands = new Section(root, 'docs/coding/moving-from-redis.md#Bring the data along').commands
    for (const { text } of commands) await project.run(text.replace(/redis:\S+/, url))
  })
  if (cookie === '') return

  await report.check('the user is still logged in, on every replica', async () => {
    for (const index of all) expect((await read(index, 'me', cookie)) === 'ada', `not on replica ${index}`)
  })
  await report.check('the jobs from Redis and a new one run once, and a listener hears of them', async () => {
    await call(1, 'POST', 'mails/new/0')
    for (const name of [...mails, 'new']) await logged(`mail ${name}`)
    await logged('event')
    expect(lines().filter((line) => line.startsWith('mail')).length === 4, lines().join('\n'))
  })
  await report.check('the replicas share the cache, the throttler and the rooms of Socket.IO', async () => {
    expect((await read(0, 'price')) === (await read(1, 'price')), 'each replica has computed the price')
    const statuses = []
    for (const index of all) statuses.push((await call(index, 'GET', 'limited')).status)
    expect(statuses.join() === '200,200,429', `the throttler has answered ${statuses.join()}`)
    const socket = io(fleet.url(2), { transports: ['websocket'] })
    await within(60_000, 'a page connects', once(socket, 'connect'))
    const said = once(socket, 'said')
    await call(0, 'POST', 'say/hello')
    await within(60_000, 'the page hears another replica', said).finally(() => socket.close())
  })
  for (const hooks of ['without', 'with']) {
    await report.check(`a running job finishes at SIGTERM, ${hooks} enableShutdownHooks`, async () => {
      const socket = io(fleet.url(0), { transports: ['websocket'], reconnection: false })
      await within(60_000, 'a page connects', once(socket, 'connect'))
      // With a job on each replica, every stop meets one.
      const names = all.map((index) => `${hooks}-${index}`)
      for (const name of names) await call(0, 'POST', `reports/${name}`)
      for (const name of names) await logged(`begun ${name}`)
      await fleet.stop(0)
      project.env['HOOKS'] = '1'
      await fleet.start(0)
      for (const name of names) await logged(`mail of ${name}`)
      for (const name of names) expect(countOf(`begun ${name}`) === 1, `the job ${name} was begun again`)
    })
  }
  await fleet.kill()
}
