/**
 * `nitrostate draw NAME`: prints the verifiable random value of a name (a draw from the cluster's random beacon).
 * `--key` prints the public key that verifies draws, and `--new-key` replaces that key.
 */
import type { Command } from 'commander'
import { NitroError, hex, isNitroError, sharedSignatureBytes } from '../../../base/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { printRecord } from '../output.ts'
import { addSharedOptions, sharedOptions, withClient } from '../shared-options.ts'
import { operatorKeyOption, signedKeyOrder } from '../signed-membership.ts'

interface Options {
  readonly key?: true
  readonly newKey?: true
  readonly operatorKey?: string
}

const examples = `
A name has one value for ever, and nobody knows it before its first draw. Publish the key and the
name beforehand: whoever may still choose the name can try many. Anybody can then check the value
offline, with verifyDraw of nitrostate/draws.

Examples:
  nitrostate draw --key                # publish this once, before any draw
  nitrostate draw lottery/7            # 32 bytes, in hexadecimal
  nitrostate draw lottery/7 -o json    # with the proof, for others to check`

const afterNewKey = `From now on, new names are drawn with this key. Publish it before the next draw.
What was drawn before keeps its value, and is still checked with the key that it had.`

export function drawCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('draw', 'changes'))
    .description('print the random value of a name, which anybody can check')
    .argument('[name]', 'name to draw for; it needs write permission on the key of that name')
    .option('--key', 'print the public key that checks draws; it is made if there is none')
    .option('--new-key', 'discard the current key permanently, and print a new one; for root')
    .addOption(operatorKeyOption())
    .addHelpText('after', examples)
    .action(async (name: string | undefined, { key, newKey, operatorKey }: Options, command: Command) => {
      if ([name, key, newKey].filter((given) => given !== undefined).length !== 1)
        throw new NitroError('InvalidArgument', 'give exactly one of a name, --key and --new-key')
      await withClient(context, command, async (client, { output = 'value', timeoutMs }) => {
        const { admin, draws } = client
        if (name !== undefined) {
          const { value, proof } = await draws.draw(name, { timeoutMs })
          const row = { name, value: hex(value), proof: hex(proof), key: hex(proof.subarray(sharedSignatureBytes)) }
          await printRecord(context, output, row, 'value')
          if (name !== 'key' && name !== 'new-key') return
          return note(context, `This is the value of the name "${name}", not a key. Did you mean --${name}?`)
        }
        if (newKey === true) {
          const signed = await signedKeyOrder(client, sharedOptions(context, command), operatorKey)
          await admin.newDrawKey({ signed, timeoutMs }).catch(explainUnknownOutcome)
        }
        await printRecord(context, output, { key: await draws.key({ timeoutMs }) }, 'key')
        if (newKey === true) await note(context, afterNewKey)
      })
    })
}

/** Adds a hint if the outcome is unknown, because a blind retry might discard a key that was just created. */
function explainUnknownOutcome(error: unknown): never {
  if (!isNitroError(error) || error.executed !== 'maybe') throw error
  throw withHint(error, '"nitrostate draw --key" shows whether the key has changed; check before you retry')
}
