import { expect, test } from 'vitest'
import { stages } from '../../bench/profile/stages.ts'
import { listFiles } from '../sources.ts'

const files = ['base', 'consensus', 'execution', 'net', 'src'].flatMap((folder) => listFiles(folder))

test.each(stages)('the stage "$name" of a profile has files, and names none that has moved', (stage) => {
  const own = files.filter((file) => stages.find((one) => one.files.test(file)) === stage)
  expect(own.length).toBeGreaterThan(0)
  const named = stage.files.source.replaceAll(/\\[bw]|\(\?![^)]*\)/g, ' ').match(/[a-z][a-z-]+/g) ?? []
  const libraries = ['ws', 'lib', 'wrapper', 'prom-client', 'pino']
  const parts = new Set([...libraries, ...own.flatMap((file) => file.split(/[/.]/))])
  expect(named.filter((name) => !parts.has(name))).toEqual([])
})
