/** Code in the documentation is compiled against the sources, so that it cannot outlive what it shows. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { exportedSources } from '../scripts/entries.ts'
import { markdown, root } from './sources.ts'
import { tutorialPage, tutorialSteps } from './support/tutorial.ts'

const directory = mkdtempSync(join(tmpdir(), 'nitrostate-docs-'))

afterAll(() => rmSync(directory, { recursive: true }))

/** The blocks of a page that are whole programs: those that import the package. */
function programsOf(text: string): string[] {
  return [...text.matchAll(/^```ts\n(.*?)^```$/gms)].flatMap(([, code = '']) =>
    // NestJS needs experimental decorators. The scenario `frameworks` and `test/integrations` run its recipes.
    /from 'nitrostate/.test(code) && !code.includes('@nestjs/') ? [code] : [],
  )
}

const syncExamples = ['cron-once', 'singleton-worker', 'fastify-job', 'leader-scheduler', 'sharded-consumers']
const examples = [
  'embedded',
  'cluster',
  'program',
  'bank',
  'client',
  'merge',
  'service',
  'rate-limiter',
  'replicated-service',
]
const finishedTutorial = tutorialSteps().at(-1).files

test('each TypeScript program in README.md and the guides and each example compiles', () => {
  const pages = markdown().filter(
    ({ path }) =>
      ['README.md', 'execution/README.md'].includes(path) ||
      (/^docs\/(?:coding|operating)\//.test(path) && path !== tutorialPage),
  )
  const files = pages.flatMap(({ path, text }) =>
    programsOf(text).map((code, at) => {
      const name = `${path.replaceAll('/', '-').replace(/\.md$/, '')}-${at}.mts`
      writeFileSync(join(directory, name), `${code}\nexport {}\n`)
      // Another block may import this one by the name in its first line.
      const [, ownName] = /^\/\/ ([\w-]+\.ts)\n/.exec(code) ?? []
      if (ownName !== undefined) writeFileSync(join(directory, ownName), code)
      return name
    }),
  )
  expect(files.length).toBeGreaterThan(5)
  for (const name of [...examples, ...syncExamples]) {
    writeFileSync(join(directory, `${name}.ts`), readFileSync(join(root, 'examples', `${name}.ts`)))
    files.push(`${name}.ts`)
  }
  for (const [name, code] of finishedTutorial) {
    writeFileSync(join(directory, name), code)
    files.push(name)
  }
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ type: 'module' }))
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'))
  const entries = Object.entries(exportedSources(root, 'node'))
  writeFileSync(
    join(directory, 'tsconfig.json'),
    JSON.stringify({
      extends: join(root, 'tsconfig.base.json'),
      compilerOptions: {
        noEmit: true,
        noUnusedLocals: false,
        paths: Object.fromEntries(entries.map(([specifier, source]) => [specifier, [join(root, source)]])),
      },
      files,
    }),
  )
  expect(compile()).toBe('')
}, 180_000)

test('the tutorial builds the stock.ts of the example shop', () => {
  expect(finishedTutorial.get('stock.ts')).toBe(readFileSync(join(root, 'examples/shop/stock.ts'), 'utf8'))
})

function compile(): string {
  try {
    execFileSync(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-p', directory], { stdio: 'pipe' })
    return ''
  } catch (error) {
    return String((error as { readonly stdout?: Uint8Array }).stdout ?? error)
  }
}
