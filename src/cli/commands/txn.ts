/** `nitrostate txn`: runs one transaction, read from standard input as text or JSON. */
import type { Command } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { parseJson } from '../../server/index.ts'
import { parseJsonSettings } from '../../text/json-settings.ts'
import { declareCommand } from '../command-effect.ts'
import { note, readText, type CliContext } from '../context.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { receiptOption } from '../signing.ts'
import { buildTxn } from '../txn/document.ts'
import { printResult } from '../txn/result.ts'
import { parseTxn } from '../txn/text.ts'

const examples = `
The lines after "if" are conditions. If all of them are true, the operations after "then" run,
otherwise those after "else". Put words with spaces in double quotes.

Examples:
  echo '
  if
    version jobs/7 = 0             # or value, create, mod, lease; with =, !=, < or >
    missing prefix locks/          # or exists; for a key, prefix P, or from A to B
  then
    put jobs/7 mine prev           # prev: return the previous value; also: lease ID
    del prefix old/
    txn                            # a transaction within the transaction
      if
        exists a
      then
        get a                      # also: rev N
    end
  else
    range prefix jobs/ limit 10    # also: rev N, sort mod, reverse, keys-only, count-only
  ' | nitrostate txn

  # a transaction as JSON
  echo '{"if":[{"test":"missing","key":"a"}],"then":[{"op":"del","key":"b"}]}' | nitrostate txn`

export function txnCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('txn', 'changes'))
    .description('run a transaction, read from standard input as lines or as JSON')
    .addOption(receiptOption())
    .addHelpText('after', examples)
    .action(async (_options: unknown, command: Command) => {
      if (context.stdin.isTerminal) await note(context, 'Type the transaction, then press Ctrl-D.')
      const document = parse(await readText(context.stdin))
      await withClient(context, command, async ({ store }, { output = 'table', timeoutMs }) => {
        const result = await buildTxn(store.txn(), document).commit({ timeoutMs })
        await printResult(context, output, result)
      })
    })
}

function parse(text: string): unknown {
  if (text.trim() === '') throw new NitroError('InvalidArgument', 'standard input is empty')
  const isJson = /^\s*(?:\{|\/[/*])/.test(text)
  return isJson ? parseJsonSettings(text, (json) => parseJson(json, 'standard input')) : parseTxn(text)
}
