/**
 * Signs and verifies statements, which are the commands that members submit to run draws (the random beacon). The
 * signature keeps clients and other members from forging them.
 */
import { NitroError, concatBytes, encodeValue, equalBytes, isNitroError, utf8 } from '../../../base/index.ts'
import type { ValueMap } from '../../../base/index.ts'
import { drawMethods, statementFields, statementSignatureBytes } from '../../../execution/index.ts'

/** The methods of the draws program that only members may call. */
export type Statement = Exclude<keyof typeof drawMethods, 'draw'>

/** The data needed to verify the author of a statement. */
export interface StatementVerifier {
  readonly cluster: Uint8Array
  readonly leaderId: number
  hasSigned(member: number, message: Uint8Array, signature: Uint8Array): boolean
}

function signedText(cluster: Uint8Array, method: number, content: Uint8Array): Uint8Array {
  return concatBytes([utf8('nitrostate draws'), cluster, Uint8Array.of(method), content])
}

/** Returns a statement's arguments: the signature, then the encoded fields. */
export function signStatement(
  cluster: Uint8Array,
  method: Statement,
  fields: ValueMap,
  sign: (message: Uint8Array) => Uint8Array,
): Uint8Array {
  const content = encodeValue(fields)
  return concatBytes([sign(signedText(cluster, drawMethods[method], content)), content])
}

/** Throws `InvalidArgument` unless a command of the draws program may enter the log. */
export function checkStatement(verifier: StatementVerifier, method: number, args: Uint8Array): void {
  if (method === drawMethods.draw || isStatement(verifier, method, args)) return
  throw notFromMember()
}

export function notFromMember(): NitroError {
  return new NitroError('InvalidArgument', 'only members may submit commands of draws other than draw')
}

function isStatement(verifier: StatementVerifier, method: number, args: Uint8Array): boolean {
  const { cluster, leaderId } = verifier
  try {
    const fields = statementFields(args)
    const by = fields.count('by')
    if ((method === drawMethods.begin || method === drawMethods.close) && by !== leaderId) return false
    if (fields.has('cluster') && !equalBytes(fields.bytes('cluster'), cluster)) return false
    const text = signedText(cluster, method, args.subarray(statementSignatureBytes))
    return verifier.hasSigned(by, text, args.subarray(0, statementSignatureBytes))
  } catch (error) {
    if (isNitroError(error)) return false
    throw error
  }
}
