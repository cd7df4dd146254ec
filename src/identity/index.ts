/**
 * Entry point for credentials in Node: certificates, invites, OIDC tokens and the files that store them. The code that
 * issues certificates is loaded on first use.
 */
export { nodeCertificates } from './certificates.ts'
export { OidcVerifier } from './oidc.ts'
export type { OidcLogin, OidcProvider } from './oidc.ts'
export { deviceKeysIn } from './device-key.ts'
export {
  checkIdentityPath,
  checkWritable,
  identityPath,
  readIdentityFile,
  updateIdentityFile,
  writeIdentityFile,
  writePrivateFile,
} from './identity-file.ts'
export type { IdentityFile } from './identity-file.ts'
export { pendingKey, pendingKeyPair, removePendingKeys } from './pending-key.ts'
export { signingKeyOf } from './signing-key.ts'
export { readTokenFile, removeTokenFile, tokenEndMs, writeTokenFile } from './token-file.ts'
export { decodeInvite, encodeInvite } from '../../base/index.ts'
export type { Invitation } from '../../base/index.ts'
export { isCutOff, readOperatorAuthorities, readOperatorPair, ticketKeysFor } from './operator-files.ts'
export type { OperatorPair } from './operator-files.ts'
export { makeOperatorKey, readOperatorKey } from './operator-key.ts'
export type { OperatorKey } from './operator-key.ts'
export { readRevocationFile, writeRevocationFile } from './revocation-file.ts'
export { covers, encodeRevocationList, encodeRevocations, readRevocationList, revokes } from './revocation-list.ts'
export type { Revocation, RevocationList } from './revocation-list.ts'
