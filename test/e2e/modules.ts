/**
 * Tests deployed programs (WebAssembly modules) on real servers. Needs Debian's `clang` and `lld`.
 *
 * Parts: three, hostile, versions, unable, and with `--consensus bft` unchecked.
 * Name some to run only those. `--short` is the quick run for every
 * change: the first three parts, with fewer calls.
 *
 * NODES lists the Node binaries for `versions` and `unable`, separated by colons. Default: the one that runs this
 * script.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { chosenParts, main } from './harness/index.ts'
import { hostile } from './modules/hostile.ts'
import { unable, versions } from './modules/mixed.ts'
import { three } from './modules/three.ts'
import { unchecked } from './modules/unchecked.ts'

const parts = { three, hostile, versions, unable, unchecked }
const { chosen, isShort } = chosenParts('modules', parts)
const areAll = chosen.length === Object.keys(parts).length

await main('modules', async (context) => {
  for (const [name, part] of isShort && areAll ? chosen.slice(0, 3) : chosen) {
    const directory = join(context.directory, name)
    mkdirSync(directory)
    await part({ ...context, directory }, isShort)
  }
})
