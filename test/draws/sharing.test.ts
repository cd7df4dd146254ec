import { inThreadSharing } from '../../src/draws/in-thread.ts'
import { testSharing } from '../compliance/sharing.ts'

testSharing('in the thread of the caller', inThreadSharing)
