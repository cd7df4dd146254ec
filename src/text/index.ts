/**
 * Entry point for reading text that people supply. Importing it loads no library, unlike `decoder.ts`, which is for
 * code that cannot wait, and `json-settings.ts`.
 */
export { decodeChunks, decodeInput } from './input.ts'
export { normalizePem } from './pem.ts'
export { secretIn, secretsIn, type SecretKind } from './secrets.ts'
