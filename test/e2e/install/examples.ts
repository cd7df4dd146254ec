/** Runs the example programs of the installed README.md, pasted into files as a user would. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts, root } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Project } from './project.ts'

/** The first Node version that runs TypeScript and supports `await using`. */
const modernNode = 24

/** Runs each program on each Node version. Those from the first `await using` on run only where that is supported. */
export async function runExamples(report: Report, project: Project, nodes: readonly string[]): Promise<void> {
  const page = readFileSync(join(project.installed, 'README.md'), 'utf8')
  const programs = [...page.matchAll(/^```ts\n(.*?)^```$/gms)].flatMap(([, code = '']) =>
    code.includes("from 'nitrostate'") ? [code] : [],
  )
  const first = programs.findIndex((code) => code.includes('await using'))
  const [port] = await freePorts(1)
  for (const [at, code] of programs.entries()) {
    // Only the port differs from the README.
    const text = code.replaceAll('127.0.0.1:7411', `127.0.0.1:${port}`)
    writeFileSync(join(project.directory, `example${at}.mjs`), text)
    writeFileSync(join(project.directory, `example${at}.ts`), text)
  }
  await report.check('TypeScript compiles them with its own defaults', async () => {
    const files = programs.map((_, at) => `example${at}.ts`)
    const compiler = join(root, 'node_modules/typescript/bin/tsc')
    await project.run(process.execPath, compiler, '--outDir', 'compiled', ...files)
  })
  for (const node of nodes) {
    const version = (await project.run(node, '--version')).trim()
    const modern = Number.parseInt(version.slice(1), 10) >= modernNode
    for (const at of programs.keys()) {
      const everywhere = at < first
      const files = [
        ...(everywhere ? [`example${at}.mjs`] : []),
        modern ? `example${at}.ts` : `compiled/example${at}.js`,
      ]
      for (const file of files) {
        await report.check(`Node ${version} runs ${file}`, async () => void (await project.run(node, file)))
      }
    }
  }
}
