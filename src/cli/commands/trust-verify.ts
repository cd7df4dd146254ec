/** `nitrostate trust verify`: checks a receipt without a connection, and prints what it proves. */
import { readFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { NitroError, hex, isBytes, isNitroError, messageOf } from '../../../base/index.ts'
import type { VerifiedReceipt, VerifyReceiptOptions } from '../../proofs/verify-receipt.ts'
import { homePath } from '../../server/index.ts'
import { integer } from '../arguments.ts'
import { bytesMember, textOf } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { printRecord, type OutputFormat, type Row } from '../output.ts'
import { addSharedOptions } from '../shared-options.ts'
import { clusterIdOf } from './login-key.ts'

interface VerifyFlags {
  readonly cluster: Uint8Array
  readonly minEpoch?: number
  readonly allowRefusal?: boolean
  readonly output?: OutputFormat
}

export function verifyCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('verify', 'standalone'), ['output'])
    .description('check a receipt of a BFT cluster without a connection, and print what it proves')
    .argument('<file>', 'the receipt, as --receipt has saved it')
    .requiredOption('--cluster <id>', 'id of the cluster, from a source that you trust', clusterIdOf)
    .option('--min-epoch <number>', 'refuse receipts that members of earlier epochs have signed', integer(0))
    .option('--allow-refusal', 'also accept the receipt of a request that was refused')
    .action(async (file: string, _options: unknown, command: Command) => {
      const { allowRefusal, cluster, minEpoch, output = 'table' } = command.optsWithGlobals<VerifyFlags>()
      const bytes = await readFile(homePath(file)).catch((error: unknown) => {
        throw new NitroError('InvalidArgument', `the receipt ${file} cannot be read: ${messageOf(error)}`)
      })
      const receipt = await verified(bytes, { clusterId: hex(cluster), minEpoch, allowRefusal })
      await printRecord(context, output, rowOf(receipt, output === 'table'), 'index')
    })
}

/** By the reason for which a true receipt is not accepted. */
const hints: Readonly<Record<string, string>> = {
  cluster: 'check --cluster; never take the id from whoever has sent the receipt',
  epoch: 'ask for a newer receipt, or lower --min-epoch if you trust the members of that epoch',
  refused: 'to see the request and its refusal, add --allow-refusal',
}

async function verified(bytes: Uint8Array, options: VerifyReceiptOptions): Promise<VerifiedReceipt> {
  const { verifyReceipt } = await import('../../proofs/verify-receipt.ts')
  try {
    return verifyReceipt(bytes, options)
  } catch (error) {
    if (!isNitroError(error, 'ReceiptInvalid')) throw error
    const damaged = 'this file proves nothing; ask for the original receipt, as an attachment'
    throw withHint(error, hints[String(error.details['reason'])] ?? damaged)
  }
}

function rowOf(receipt: VerifiedReceipt, isTable: boolean): Row {
  const { args, argsBytes, epoch, error, index, isFinal, kind, logTime, method, program, result, resultBytes } = receipt
  const shown = (value: unknown, bytes: Uint8Array | undefined): Row[string] => {
    const json = printable(value === undefined && bytes !== undefined ? { encoded: bytes } : value)
    return isTable ? JSON.stringify(json) : (json as Row[string])
  }
  return {
    cluster: receipt.clusterId,
    epoch,
    index,
    time: new Date(receipt.wallTime).toISOString(),
    logTime,
    signers: receipt.signers,
    user: receipt.user,
    publicKey: receipt.publicKey,
    kind,
    program,
    method,
    args: shown(args, argsBytes),
    ...(error === undefined ? { result: shown(result, resultBytes) } : { refused: error.code, isFinal }),
  }
}

/** Turns a decoded value into JSON. Bytes become text or base64, as in all other output. */
function printable(value: unknown): unknown {
  if (typeof value === 'bigint') return String(value)
  if (isBytes(value)) return textOf(value) ?? bytesMember('bytes', value)
  if (Array.isArray(value)) return value.map(printable)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, field]) =>
      isBytes(field) ? Object.entries(bytesMember(name, field)) : [[name, printable(field)]],
    ),
  )
}
