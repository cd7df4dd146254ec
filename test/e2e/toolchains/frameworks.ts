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

async function expectVisit(post: Post, revision: number): Promise<void> {
  const answer = await post('/visits')
  expect(JSON.parse(answer).revision === revision, `visit ${revision} was answered with ${answer}`)
}

const nextCommand = 'node_modules/.bin/next'

async function nextProject(workspace: Workspace): Promise<Folder> {
  const project = await workspace
    .empty('next')
    .install(workspace.archive, 'next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1')
  project.saveRecipe('Hot reload', 'state.mjs')
  for (const name of ['app/visits/route.js', 'next.config.mjs']) project.saveRecipe('Next.js', name)
  project.copyPrograms('features.mjs', 'offline.mjs')
  project.env['NODE_OPTIONS'] = `--import=${join(project.path, 'offline.mjs')}`
  return project
}

export async function next(report: Report, workspace: Workspace): Promise<void> {
  const project = await nextProject(workspace)
  project.write(
    'app/features/route.js',
    `import { useAll } from '../../features.mjs'\nexport const POST = async () => new Response(await useAll())`,
  )
  for (const bundler of ['--turbopack', '--webpack']) {
    await report.check(`the recipe and all features work after next build ${bundler}`, async () => {
      await project.run(`rm -rf data .next && ${nextCommand} build ${bundler}`)
      await serving(project, `${nextCommand} start -H 127.0.0.1`, async (post) => {
        for (const revision of [1, 2]) await expectVisit(post, revision)
        await post('/features')
      })
    })
  }
}

export async function hotReload(report: Report, workspace: Workspace): Promise<void> {
  const project = await nextProject(workspace)
  const state = project.saveRecipe('Hot reload', 'state.mjs')
  const edit = (edition: string): void => project.write('state.mjs', `${state}export const edition = '${edition}'\n`)
  edit('first')
  project.write(
    'app/edition/route.js',
    `import { edition, getNode } from '../../state.mjs'
    import { NitroError } from 'nitrostate'
    export async function POST() {
      const error = await (await getNode()).store.put('', '').catch((thrown) => thrown)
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
