/** Runs before each test file. The modules that it imports are loaded once for all files of a process. */
import { afterAll } from 'vitest'
import { stopVirtualTime } from '../net/schedulers.ts'
import { compareBytesNatively } from './byte-equality.ts'

compareBytesNatively()
afterAll(stopVirtualTime)
