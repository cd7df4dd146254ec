/** Pastes the self-contained programs of the installed manual into files, and runs them. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Section } from '../day/manual.ts'
import { expect, freePorts, root } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Project } from './project.ts'

/** The section of each program, a part of its output, and whether it is also plain JavaScript. */
const examples = [
  { section: 'README.md#NitroState', prints: 'my turn', isPlain: true },
  { section: 'docs/coding/embedding.md#A cluster of named members', prints: 'leader', isPlain: true },
  { section: 'docs/coding/embedding.md#A node in your process', prints: 'blue', isPlain: true },
  { section: 'docs/coding/leases.md#Sessions', prints: 'delete jobs/7', isPlain: true },
  { section: 'docs/coding/sync.md#Elect a leader', prints: '10.0.0.7:80' },
  { section: 'docs/coding/documents.md#Merge concurrent changes', prints: 'hello' },
  { section: 'docs/coding/streams.md#Try it in memory', prints: 'bills/7' },
  { section: 'docs/coding/draws.md#Draws', prints: 'true' },
  { section: 'docs/coding/programs.md#Programs' },
]

/** Runs each program on each Node. */
export async function runExamples(report: Report, project: Project, nodes: readonly string[]): Promise<void> {
  const ports = await freePorts(3)
  for (const [at, { section }] of examples.entries()) {
    const code = new Section(project.installed, section).program("from 'nitrostate'").text
    // Only the ports differ from the manual.
    const text = code.replaceAll(/127\.0\.0\.1:741([1-3])/g, (_, digit) => `127.0.0.1:${ports[Number(digit) - 1]}`)
    writeFileSync(join(project.directory, `example${at}.mjs`), text)
    writeFileSync(join(project.directory, `example${at}.ts`), text)
  }
  await report.check('TypeScript compiles them with its own defaults', async () => {
    const files = examples.map((_, at) => `example${at}.ts`)
    const compiler = join(root, 'node_modules/typescript/bin/tsc')
    await project.run(process.execPath, compiler, '--outDir', 'compiled', ...files)
  })
  for (const node of nodes) {
    const version = (await project.run(node, '--version')).trim()
    for (const [at, { section, prints = '', isPlain = false }] of examples.entries()) {
      const files = [...(isPlain ? [`example${at}.mjs`] : []), `example${at}.ts`]
      for (const file of files) {
        await report.check(`Node ${version} runs ${file} of ${section}`, async () => {
          const printed = await project.run(node, file)
          expect(printed.includes(prints), `"${prints}" is not in its output:\n${printed}`)
        })
      }
    }
  }
}
