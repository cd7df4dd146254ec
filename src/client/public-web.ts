/** Entry point of the client library in web pages: the exports of `index.ts` that do not need Node. */
export { connect, del, get, isNitroError, key, keys, NitroError, put, range, txn, unchanged } from './web.ts'
// oxfmt-ignore
export type {
  Client, ClientPorts, ConnectOptions, DeviceKey, DeviceKeys, ErrorCode, ReceiptedRequest, Signer, VerifyOptions,
} from './web.ts'
