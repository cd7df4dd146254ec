/** Keyv's own tests for storage adapters. They wait in real time. */
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite'
import { Keyv } from 'keyv'
import * as vitest from 'vitest'
import { keyvStore } from '../../src/integrations/index.ts'
import { simulated } from './world.ts'

const { store } = await simulated()

keyvTestSuite(vitest, Keyv, () => keyvStore(store, { maxBytes: Infinity }))
keyvIteratorTests(vitest, Keyv, () => keyvStore(store, { maxBytes: Infinity }))
