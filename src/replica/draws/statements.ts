/** What members say about draws is signed, so that no client and no other member can say it for them. */
import { NitroError, concatBytes, encodeValue, equalBytes, isNitroError, utf8 } from '../../../base/index.ts'
import type { ValueMap } from '../../../base/index.ts'
import { drawMethods, statementFields, statementSignatureBytes } from '../../../execution/index.ts'

/** The methods of the draws program that are for members alone. */
export type Statement = Exclude<keyof typeof drawMethods, 'draw'>

/** Who may speak. */
export interface Speakers {
  readonly cluster: Uint8Array
  readonly leaderId: number
  hasSigned(member: number, message: Uint8Array, signature: Uint8Array): boolean
}

function signedText(cluster: Uint8Array, method: number, content: Uint8Array): Uint8Array {
  return concatBytes([utf8('nitrostate draws'), cluster, Uint8Array.of(method), content])
}

/** The arguments of a statement. */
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
export function checkStatement(speakers: Speakers, method: number, args: Uint8Array): void {
  if (method === drawMethods.draw || isStatement(speakers, method, args)) return
  throw new NitroError('InvalidArgument', 'of the commands of draws, all but draw are for members alone')
}

function isStatement(speakers: Speakers, method: number, args: Uint8Array): boolean {
  const { cluster, leaderId } = speakers
  try {
    const fields = statementFields(args)
    const by = fields.count('by')
    if ((method === drawMethods.begin || method === drawMethods.close) && by !== leaderId) return false
    if (fields.has('cluster') && !equalBytes(fields.bytes('cluster'), cluster)) return false
    const text = signedText(cluster, method, args.subarray(statementSignatureBytes))
    return speakers.hasSigned(by, text, args.subarray(0, statementSignatureBytes))
  } catch (error) {
    if (isNitroError(error)) return false
    throw error
  }
}
