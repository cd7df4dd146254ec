import { runInNewContext } from 'node:vm'
import { build } from 'esbuild'
import { expect, test } from 'vitest'
import { exportedSources } from '../../scripts/entries.ts'
import { root } from '../sources.ts'

test.each(['execution', 'execution/wasm', 'consensus', 'crdt'])(
  'bundled for browsers, nitrostate/%s imports nothing of Node',
  async (entry) => {
    const { metafile } = await build({
      stdin: { contents: `export * from 'nitrostate/${entry}'`, resolveDir: root },
      absWorkingDir: root,
      platform: 'browser',
      alias: exportedSources(root, 'browser'),
      external: ['node:*'],
      bundle: true,
      write: false,
      metafile: true,
      format: 'esm',
      logLevel: 'silent',
    })
    expect(Object.keys(metafile.inputs)).toContain(`${entry}/index.ts`)
    const outside = Object.entries(metafile.inputs).flatMap(([from, { imports }]) =>
      imports.filter(({ path }) => path.startsWith('node:')).map(({ path }) => `${from} imports ${path}`),
    )
    expect(outside).toEqual([])
  },
)

// The package's entry points share chunks, so a user's bundler cannot drop the modules of base that an entry does not use.
test('base loads in a host that has no timers or message channels', async () => {
  const { outputFiles } = await build({
    entryPoints: ['base/index.ts'],
    absWorkingDir: root,
    bundle: true,
    write: false,
    globalName: 'base',
  })
  const base = runInNewContext(`${outputFiles[0].text}; base`, { TextEncoder, TextDecoder })
  expect(base.text(base.utf8('loaded'))).toBe('loaded')
})
