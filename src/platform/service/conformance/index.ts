/// <reference types="node" preserve="true" />
/**
 * The conformance suites for adapters. Each takes the `test` function of any test framework and a factory of adapters,
 * and declares one test for each promise of the adapter's interface.
 */
export { testRecords } from './records.ts'
export { testDiscovery } from './discovery.ts'
export type { DiscoverySuiteOptions } from './discovery.ts'
export type { DiscoveryFixture } from './discovery-trial.ts'
export type { TestFunction } from './test-function.ts'
export { testBroadcasts } from './broadcasts.ts'
export type { MessagingFixture } from './messaging-trial.ts'
export { testStreams } from './streams.ts'
