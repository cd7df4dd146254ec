/** Finds the programs of the guides for embedding, and runs one with its own versions of some imports. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { format } from 'node:util'
import { runInThisContext } from 'node:vm'
import { transformSync } from 'esbuild'
import { root } from '../sources.ts'

const pages = (
  'replicas embedding frameworks sessions-caches-limits errors-and-retries store collections records transactions ' +
  'watching leases sync jobs queues streams programs documents config'
).split(' ')

/** The blocks that open a node or an app, by page and position, such as `store 2`. */
export const guidePrograms = new Map(
  pages.flatMap((page) =>
    [...readFileSync(join(root, 'docs/coding', `${page}.md`), 'utf8').matchAll(/^```[jt]s\n(.*?)^```$/gms)]
      .map(([, code]) => code)
      .filter((code) => /from 'nitrostate/.test(code) && /openNode\(|createApp\(|sync\.lock\(/.test(code))
      .map((code, at) => [`${page} ${at + 1}`, code] as const),
  ),
)

const sources = {
  nitrostate: () => import('../../src/index.ts'),
  'nitrostate/service': () => import('../../src/platform/service/public.ts'),
  'nitrostate/stores': () => import('../../src/integrations/index.ts'),
}
const importLine = /^import (.*) from '(.*?)'.*$/gm

/** Loads what the program imports, so that no virtual time passes meanwhile. */
export async function compile(code: string) {
  const modules = {}
  for (const [, , name] of code.matchAll(importLine)) modules[name] = await (sources[name]?.() ?? import(name))
  const body = code.replaceAll(
    importLine,
    (_, names, name) => `const ${names.startsWith('{') ? names : `{ default: ${names} }`} = load('${name}')`,
  )
  const program = `async function program(load, console, process, expose) {\n${body}\n}`
  const script = transformSync(program, { loader: 'ts', target: 'es2022' }).code
  const run = runInThisContext(`(() => {\n${script}\nreturn program\n})()`)
  return (own, lines: string[], expose = (_) => undefined): Promise<void> => {
    const log = (...values) => void lines.push(format(...values))
    const load = (name) => (name.startsWith('nitrostate') ? { ...modules[name], ...own } : modules[name])
    return run(load, { log, error: log }, { env: { PORT: '0', SESSION_SECRET: 's'.repeat(32) } }, expose)
  }
}
