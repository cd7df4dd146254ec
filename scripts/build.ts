/**
 * Builds the package, or one of the tools for contributors:
 *
 *   npm run build [-- package|packed|bench|sim|replicas|model]
 *
 * The default is the package, in `dist/`. The npm scripts `bench`, `sim`, `sim:replicas` and `model` build their tool by themselves,
 * and `npm pack` builds `packed`.
 */
import { fileURLToPath } from 'node:url'
import { buildForPacking, buildPackage } from './package.ts'
import { bundleTool, compileBenchmarks } from './tools.ts'

const targets = new Map<string, () => Promise<void> | void>([
  ['package', buildPackage],
  ['packed', buildForPacking],
  ['bench', compileBenchmarks],
  [
    'sim',
    () => bundleTool('sim', 'test/sim/run/main.ts', { 'nitrostate/mesh': './src/platform/mesh/common-exports.ts' }),
  ],
  ['replicas', () => bundleTool('replicas', 'test/sim/replicas/main.ts')],
  ['model', () => bundleTool('model', 'test/model/run.ts')],
])

const [name = 'package', ...rest] = process.argv.slice(2)
const target = targets.get(name)
if (target === undefined || rest.length > 0) {
  process.stderr.write(`usage: npm run build [-- ${[...targets.keys()].join('|')}]\n`)
  process.exit(name === '--help' ? 0 : 2)
}

// All paths in this folder are relative to the root of the project.
process.chdir(fileURLToPath(new URL('..', import.meta.url)))
try {
  await target()
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`)
  process.exitCode = 1
}
