/** Decides whether a command signs its requests, and saves its receipt: `--verify`, `--no-verify` and `--receipt`. */
import { existsSync } from 'node:fs'
import { Option } from 'commander'
import type { Command } from 'commander'
import { Fields, NitroError, messageOf } from '../../base/index.ts'
import type { RequestOptions } from '../api/index.ts'
import type { Client, Identity, VerifyOptions } from '../client/index.ts'
import { checkWritable, writePrivateFile } from '../identity/index.ts'
import { homePath } from '../server/index.ts'
import type { CallParams, CallValue } from '../wire/index.ts'
import { withHint } from './failure.ts'
import { commonOptions, wordsOf } from './help.ts'

/** These commands sign only with `--verify`. They need no signature, and must work while no receipt can be made. */
const operatorCommands =
  /^(status|health|hash|transfer|member|snapshot save|trust (status|renew|proposal)|auth (require-signatures|reset-keys|allow-unsigned|add-key))\b/

export function verifyOptions(): readonly Option[] {
  return [
    new Option(
      '--verify',
      "on BFT: sign with the identity's key, and check receipts (default: where signatures are required)",
    ),
    new Option('--no-verify', 'do not sign, even where signatures are required').hideHelp(),
  ].map((option) => option.helpGroup(commonOptions))
}

export function receiptOption(): Option {
  return new Option('--receipt <file>', 'as --verify, and save the receipt to this new file, for "trust verify"')
}

/** How a command that connects signs. */
export interface Signing {
  /** `if required`: only if the cluster says that it requires signatures. */
  readonly when: 'always' | 'if required'
  readonly identity: Identity
  readonly verify: VerifyOptions
}

/** The receipt of a command's last write, or else of its last read. */
const receipts = new WeakMap<Command, { readonly bytes: Uint8Array; readonly isWrite: boolean }>()

/** `identity` is undefined if the command logs in another way. Throws `InvalidArgument` if it must sign and cannot. */
export function signingOf(command: Command, identity: Identity | undefined): Signing | undefined {
  const { verify, receipt, consistency, stolen } = command.opts<{
    stolen?: true
    verify?: boolean
    receipt?: string
    consistency?: string
  }>()
  if (receipt !== undefined && (verify === false || consistency === 'committed'))
    throw new NitroError(
      'InvalidArgument',
      `there is no receipt with ${verify === false ? '--no-verify' : '--consistency committed'}`,
    )
  const key = identity?.content.signing
  if (verify === true || receipt !== undefined) {
    if (identity === undefined || key === undefined) throw cannotSign(identity)
    return { when: 'always', identity, verify: receipt === undefined ? {} : { onReceipt: keeperFor(command) } }
  }
  if (verify === false || identity === undefined || key === undefined) return undefined
  // Replacing the authority takes a signed command.
  if (stolen !== true && operatorCommands.test(wordsOf(command).join(' '))) return undefined
  return { when: key.isRequired === true ? 'always' : 'if required', identity, verify: {} }
}

function cannotSign(identity: Identity | undefined): Error {
  if (identity === undefined) {
    const message = 'signing needs an identity, and this command was given none'
    return withHint(new NitroError('InvalidArgument', message), 'get one with "nitrostate login INVITE"')
  }
  return withHint(
    new NitroError('InvalidArgument', `the identity of ${identity.user} has no signing key`),
    'on BFT, "nitrostate login --add-key" adds one; once signatures are required, it takes a new invite',
  )
}

function keeperFor(command: Command): VerifyOptions['onReceipt'] {
  return (bytes, { kind, program }) => {
    const isWrite = kind === 'write'
    // `connect` makes a read of its own.
    if (program !== 'nitro signed' && (isWrite || receipts.get(command)?.isWrite !== true))
      receipts.set(command, { bytes, isWrite })
  }
}

/** Runs a command, and saves its receipt even if the cluster refuses. The file is tried first, since a receipt comes only once. */
export async function savingReceipt<T>(command: Command, run: () => Promise<T>): Promise<T> {
  const { receipt } = command.opts<{ readonly receipt?: string }>()
  if (receipt === undefined) return run()
  const path = homePath(receipt)
  if (existsSync(path)) {
    const message = `${path} exists, and may be the only receipt of an earlier request`
    throw withHint(new NitroError('InvalidArgument', message), 'give --receipt a file that does not exist yet')
  }
  await checkWritable(path).catch((cause: unknown) => {
    throw new NitroError('InvalidArgument', `cannot write the receipt to ${path}: ${messageOf(cause)}`, { cause })
  })
  try {
    return await run()
  } finally {
    const { bytes } = receipts.get(command) ?? {}
    if (bytes !== undefined) await writePrivateFile(path, bytes)
  }
}

/** Makes a control call that `Client` has no method for. `client` must come from `connect`. */
export function callOf(
  client: Client,
  method: string,
  params: CallParams,
  options: RequestOptions,
): Promise<CallValue> {
  const remote = client as Client & {
    call(method: string, params: CallParams, options: RequestOptions): Promise<CallValue>
  }
  return remote.call(method, params, options)
}

/** What one member says about its cluster. */
export async function signingStatus(
  client: Client,
  options: RequestOptions,
): Promise<{ readonly clusterId: Uint8Array; readonly isRequired: boolean }> {
  const fields = new Fields(await callOf(client, 'trust.signing', {}, options), "the node's answer")
  return { clusterId: Uint8Array.from(fields.bytes('clusterId')), isRequired: fields.isTrue('isRequired') }
}
