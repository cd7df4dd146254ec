/** Runs the page's web servers. */
import { join } from 'node:path'
import { expect, freePorts, until, within } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { commandMsMax } from './workspace.ts'
import type { Folder, Workspace } from './workspace.ts'

type Post = (path: string) => Promise<string>

/** Starts a server, uses it, and expects SIGTERM to end it. */
async function serving(project: Folder, line: string, use: (post: Post) => Promise<void>): Promise<void> {
  const [port] = await freePorts(1)
  const server = project.start(`PORT=${port} exec ${line}`)
  const url = `http://127.0.0.1:${port}`
  try {
    const limit = { timeoutMs: commandMsMax, everyMs: 500, why: server.output }
    await until('the server listens', async () => !server.isRunning() || (await fetch(`${url}/visits`)).text(), limit)
    expect(server.isRunning(), server.output)
    await use(async (path) => {
      const response = await fetch(url + path, { method: 'POST' })
      expect(response.ok, `${path} answers ${response.status}:\n${server.output()}`)
      return response.text()
    })
    server.child.kill('SIGTERM')
    const code = await within(commandMsMax, 'SIGTERM ends the server', server.ended)
    expect(code === 0 || code === 143 || code === 'SIGTERM', `it ended with ${code}:\n${server.output()}`)
  } finally {
    server.kill()
  }
}

async function expectVisit(post: Post, count: number): Promise<void> {
  const answer = await post('/visits')
  expect(JSON.parse(answer).value === count, `visit ${count} was answered with ${answer}`)
}

export const nextCommand = 'node_modules/.bin/next'

export async function nextProject(workspace: Workspace, name = 'next'): Promise<Folder> {
  const project = await workspace
    .empty(name)
    .install(workspace.archive, 'next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1')
  for (const file of ['instrumentation.js', 'next.config.mjs', 'app/visits/route.js'])
    project.saveRecipe('Next.js', file)
  project.copyPrograms('features.mjs', 'offline.mjs')
  project.env['NODE_OPTIONS'] = `--import=${join(project.path, 'offline.mjs')}`
  return project
}

export async function next(report: Report, workspace: Workspace): Promise<void> {
  const project = await nextProject(workspace)
  project.write(
    'app/features/route.js',
    // The standalone output has only what is imported, and `useAll` loads one entry point by its name.
    `import { useAll } from '../../features.mjs'
    export const GET = async () => Response.json(Object.keys(await import('nitrostate/receipts')))
    export const POST = async () => new Response(await useAll())`,
  )
  for (const bundler of ['--turbopack', '--webpack']) {
    await report.check(
      `the recipe and all features work after next build ${bundler}, also in its standalone output`,
      async () => {
        await project.run(
          `rm -rf data .next ../moved && ${nextCommand} build ${bundler} && cp -r .next/standalone ../moved`,
        )
        for (const line of [`${nextCommand} start -H 127.0.0.1`, 'node ../moved/server.js'])
          await serving(project, `env NEXT_MANUAL_SIG_HANDLE=true HOSTNAME=127.0.0.1 ${line}`, async (post) => {
            for (const count of [1, 2]) await expectVisit(post, count)
            await post('/features')
          })
      },
    )
  }
}

export async function hotReload(report: Report, workspace: Workspace): Promise<void> {
  const project = await nextProject(workspace)
  const register = project.saveRecipe('Next.js', 'instrumentation.js')
  const edit = (edition: string): void =>
    project.write('instrumentation.js', `${register}export const edition = '${edition}'\n`)
  edit('first')
  project.write(
    'app/edition/route.js',
    `import { edition, register } from '../../instrumentation.js'
    import { NitroError } from 'nitrostate'
    import { getNode } from 'nitrostate/next'
    export async function POST() {
      await register()
      const error = await getNode().store.put('', '').catch((thrown) => thrown)
      if (!(error instanceof NitroError)) throw error
      return new Response(edition)
    }`,
  )
  await project.run('rm -rf data')
  await report.check('next dev keeps its node when the module that opened it is edited', () =>
    serving(project, `${nextCommand} dev -H 127.0.0.1`, async (post) => {
      await expectVisit(post, 1)
      await post('/edition')
      edit('second')
      await until('the edit is loaded', async () => (await post('/edition')) === 'second')
      await expectVisit(post, 2)
    }),
  )
}
