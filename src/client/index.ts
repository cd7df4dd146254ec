/// <reference types="node" preserve="true" />
/** The client in Node, as other folders import it. Users get only what `public.ts` lists. */
export { connect } from './node-client.ts'
export type { Client } from './client.ts'
export { type ErrorCode, isNitroError, NitroError } from '../../base/index.ts'
export type { DeviceKey, DeviceKeys } from '../../base/index.ts'
export type { ClientPorts, ConnectOptions, RevocationSink } from './options.ts'
export type { ReceiptedRequest, VerifyOptions } from './verify-options.ts'
export type { Signer } from './login/signer.ts'
export { enter } from './login/redeem-invite.ts'
export { Identity, encryptionByName } from './login/identity.ts'
export type { IdentityContent } from './login/identity.ts'
export type { ClientIdentity, ClientTls, ServerTls } from './login/service-tls.ts'
export { del, get, key, keys, put, range, txn, unchanged } from '../store/index.ts'
