/// <reference types="node" preserve="true" />
/** The entry point of the client library alone, without the code of a node. */
// oxfmt-ignore
export {
  connect, del, encryptionByName, enter, get, Identity, isNitroError, key, keys, NitroError, put, range, txn, unchanged,
} from './index.ts'
export { FinalError } from '../queues/index.ts'
// oxfmt-ignore
export type {
  Client, ClientIdentity, ClientPorts, ClientTls, ConnectOptions, DeviceKey, DeviceKeys, ErrorCode, IdentityContent,
  ReceiptedRequest, RevocationSink, ServerTls, Signer, VerifyOptions,
} from './index.ts'
