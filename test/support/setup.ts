/** Runs before each test file. The modules that it imports are loaded once for all files of a process. */
import * as fc from 'fast-check'
import { afterAll, afterEach } from 'vitest'
import { errorOutput } from '../../base/index.ts'
import * as documents from '../../src/documents/index.ts'
import { preloadDocuments } from '../../src/store/create-store.ts'
import { stopVirtualTime } from '../net/schedulers.ts'
import { compareBytesNatively } from './byte-equality.ts'
import { nameSeed, testSeed } from './seed.ts'

compareBytesNatively()
// Many tests provoke faults on nodes and apps without a logger.
errorOutput.write = () => {}
// Virtual time would run on while this code loads. The scenarios use the real `import()`.
preloadDocuments(documents)
afterAll(stopVirtualTime)

fc.configureGlobal({ seed: testSeed })
afterEach(({ task }) => nameSeed(task.result?.errors ?? [], testSeed))
