/** Where the packed releases are missing, the checks build them from their commits. */
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { makeClone } from './clone.ts'

const suites = `
suites='releases 1 the releases'
suite_releases() { alone a 'with_release newest eval "ran \\$(cat \\"\\$NITROSTATE_RELEASES\\"/*)"'; }`

/** Its only release is 0.9.0, whose package holds the file `source` of the commit. */
function cloneWithRelease(commit?: string) {
  const clone = makeClone(suites)
  clone.write('source', 'released')
  const released = clone.commit()
  clone.write('source', 'later')
  const script = readFileSync(join(clone.folder, '.ci/releases.sh'), 'utf8')
  clone.write('.ci/releases.sh', script.replace(/^releases=\([^)]*\)/m, `releases=(0.9.0:${commit ?? released})`))
  clone.commit()
  clone.program('npm', 'if [[ $1 == pack ]]; then ran pack; cp source nitrostate-0.9.0-dev.tgz; fi')
  return clone
}

test('a missing release is built from its commit, once', async () => {
  const clone = cloneWithRelease()
  expect(await clone.run('full')).toMatchObject({ code: 0, ran: ['pack', 'released'] })
  expect(await clone.run('full', '--again')).toMatchObject({ code: 0, ran: ['released'] })
})

test('a packed release beside the clone is used as it is', async () => {
  const clone = cloneWithRelease()
  clone.write('../shared/releases/nitrostate-0.9.0.tgz', 'packed')
  expect(await clone.run('full')).toMatchObject({ code: 0, ran: ['packed'] })
})

test('a build that fails fails the step, and leaves no package behind', async () => {
  const clone = cloneWithRelease()
  clone.program('npm', 'if [[ $1 == pack ]]; then touch nitrostate-0.9.0.tgz; false; fi')
  expect(await clone.run('full')).toMatchObject({ code: 1, ran: [] })
  expect(readdirSync(join(clone.folder, '.ci/state/releases'))).toEqual([])
})

test('a clone that lacks the commit leaves the step out, and says how to get it', async () => {
  const { ran, output } = await cloneWithRelease('1'.repeat(40)).run('full')
  expect(ran).toEqual([])
  expect(output).toMatch(/^skip .*git fetch --unshallow/m)
})
