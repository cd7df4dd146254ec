/**
 * The package's entry point for browsers, which bundlers select instead of `index.ts` by the `browser` condition. It
 * exports `connect` and the transaction builders. Nodes run only in Node.
 */
export * from './shared-exports.ts'
export { connect } from './client/web.ts'
export type { Client, ConnectOptions, DeviceKey, DeviceKeys, Signer } from './client/web.ts'
