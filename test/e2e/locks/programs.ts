/** Bundles the child programs of the `locks` scenario, because a bundle starts ten times faster than the sources. */
import { join } from 'node:path'
import { build } from 'esbuild'
import { root } from '../harness/index.ts'
import type { Programs } from './contender-process.ts'

/** Writes the bundles below node_modules, so that they can resolve their dependencies. */
export async function bundlePrograms(): Promise<Programs> {
  const outdir = join(root, 'node_modules/.cache/nitrostate-e2e')
  await build({
    entryPoints: ['contender', 'resource'].map((name) => join(root, `test/e2e/locks/${name}.ts`)),
    outExtension: { '.js': '.mjs' },
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    logLevel: 'warning',
    outdir,
  })
  return { contender: join(outdir, 'contender.mjs'), resource: join(outdir, 'resource.mjs') }
}
