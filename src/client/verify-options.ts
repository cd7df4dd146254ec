/** The option `verify` of `connect`, and its validation. The code that verifies is in `verify/`, and is loaded on demand. */
import { NitroError, OptionRules, bindContext, fromHex, isBytes } from '../../base/index.ts'
import type { UnsupportedOptions } from '../../base/index.ts'
import type { Signer } from './login/signer.ts'

/** What `verify` takes in place of `true`. */
export interface VerifyOptions {
  /**
   * The id of the cluster: 64 hexadecimal digits, as `nitrostate status` shows them. Default: the id that the identity or
   * the device has stored. If there are both, they must be equal.
   */
  readonly clusterId?: string | undefined
  /** Accept no answer of the members of an earlier epoch. Default: the newest epoch that the identity or device has stored. */
  readonly minEpoch?: number | undefined
  /**
   * The key that signs. Default: that of `identity` or `device`. A signer logs nobody in, so watches and `committed`
   * reads are then anonymous.
   */
  readonly signer?: Signer | undefined
  /**
   * Gets the receipt of each command and verified read, just before its promise is settled, also for a refusal. Anybody can
   * check it with `verifyReceipt`. The requests that locks and sessions make by themselves are among them.
   */
  readonly onReceipt?: ((receipt: Uint8Array, request: ReceiptedRequest) => void) | undefined
}

/** The request that a receipt belongs to. */
export interface ReceiptedRequest {
  readonly kind: 'write' | 'read'
  /** As in `Engine`: `kv` and `put`, for instance, or the name of a program and its method. */
  readonly program: string
  readonly method: string
  readonly args: Uint8Array
  /** The encoded result. Its first byte is 0 for a success. */
  readonly result: Uint8Array
  /** The signal that the request was given. It tells concurrent requests apart. */
  readonly signal: AbortSignal | undefined
}

/** The checked option. */
export interface VerifySettings extends Omit<VerifyOptions, 'clusterId'> {
  readonly clusterId: Uint8Array | undefined
}

const verifyRules = new OptionRules<VerifyOptions>({
  clusterId: 'string',
  minEpoch: 'number',
  signer: 'object',
  onReceipt: 'function',
})

/** Refuses fields of `verify` that are written beside it. */
export const misplacedVerifyOptions: readonly UnsupportedOptions[] = Object.keys(verifyRules.types).map((name) => ({
  names: [name],
  // Without `verify`, programs of earlier releases may have such a field for a purpose of their own.
  unless: ({ verify }: Given) => verify === undefined || verify === false || name in Object(verify),
  advice: `write verify: { ${name} }`,
}))

const loginsWithoutKey = ['user', 'password', 'token', 'owner', 'as'] as const

type Given = { readonly verify?: boolean | VerifyOptions | undefined } & {
  readonly [Name in (typeof loginsWithoutKey)[number] | 'agree' | 'identity' | 'device']?: unknown
}

/** Returns undefined if the client does not verify. Throws `InvalidArgument`. */
export function checkVerify(options: Given): VerifySettings | undefined {
  const { verify = false } = options
  if (verify === false) return undefined
  if (verify !== true && (typeof verify !== 'object' || Object(verify) !== verify || Array.isArray(verify)))
    throw invalid('verify must be true, false, or like { onReceipt }')
  const given = verify === true ? {} : verify
  verifyRules.check(given, 'verify')
  if (options.agree === true) throw invalid('verify does all that agree does, and more: leave out agree')
  const login = loginsWithoutKey.find((name) => options[name] !== undefined)
  if (login !== undefined)
    throw invalid(
      `verify signs with a key, and ${login} is none: leave it out, and connect with an identity or a device`,
    )
  const { clusterId, minEpoch, signer, onReceipt } = given
  if (signer === undefined && options.identity === undefined && options.device === undefined)
    throw invalid('verify needs a key to sign with: give an identity, as "nitrostate login" makes it, or a device')
  if (signer !== undefined && typeof signer.sign !== 'function')
    throw invalid('verify.signer must be like { user, publicKey, sign }; is an await missing?')
  if (signer !== undefined && (typeof signer.user !== 'string' || signer.user === ''))
    throw invalid('verify.signer.user must be the name of the user who has the key')
  if (signer !== undefined && !(isBytes(signer.publicKey) && signer.publicKey.length === 64))
    throw invalid('verify.signer.publicKey must be 64 bytes, x and y; of a raw P-256 key, leave out the first byte')
  if (clusterId !== undefined && !/^\s*[\da-f]{64}\s*$/i.test(clusterId))
    throw invalid('verify.clusterId must have 64 hexadecimal digits, as "nitrostate status -o json" shows them')
  if (minEpoch !== undefined && !(Number.isSafeInteger(minEpoch) && minEpoch >= 0))
    throw invalid(`verify.minEpoch is ${minEpoch}; it must be a whole number from 0 on`)
  const id = clusterId === undefined ? undefined : fromHex(clusterId.trim().toLowerCase())
  return { clusterId: id, minEpoch, signer, onReceipt: onReceipt && bindContext(onReceipt) }
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
