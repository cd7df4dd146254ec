/** The client in web pages, as other folders import it. Users get only what `public-web.ts` lists. */
export { connect } from './web-client.ts'
export type { Client, RemoteClient } from './client.ts'
export { type ErrorCode, isNitroError, NitroError } from '../../base/index.ts'
export type { DeviceKey, DeviceKeys } from '../../base/index.ts'
export type { ClientPorts, ConnectOptions } from './options.ts'
export type { ReceiptedRequest, VerifyOptions } from './verify-options.ts'
export type { Signer } from './login/signer.ts'
export { del, get, key, keys, put, range, txn, unchanged } from '../store/index.ts'
