/** `nitrostate snapshot key`: makes the key pair for encrypted backups. */
import { writeFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { homePath } from '../../server/index.ts'
import { diskError, generateBackupKey } from '../../disk/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { printRecord } from '../output.ts'
import { addSharedOptions, sharedOptions } from '../shared-options.ts'

export function snapshotKeyCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('key', 'standalone'), ['output'])
    .description('make a key for encrypted backups: write the private key to a file, and print the public key')
    .argument('<file>', 'key file to create, in the format of age-keygen', homePath)
    .action(async (file: string, _options: unknown, command: Command) => {
      const { privateKey, publicKey } = await generateBackupKey()
      const content = `# public key: ${publicKey}\n${privateKey}\n`
      await writeFile(file, content, { flag: 'wx', mode: 0o600, flush: true }).catch((error: unknown) => {
        const failure = diskError(error, 'write', file)
        if (failure.details['errno'] !== 'EEXIST') throw failure
        throw new NitroError('InvalidArgument', `${file} exists, and backups may depend on it; name another file`)
      })
      await printRecord(context, sharedOptions(context, command).output ?? 'value', { file, publicKey }, 'publicKey')
      await note(
        context,
        `Keep ${file} apart from the backups, which cannot be restored without it. Servers need it only to restore automatically.`,
      )
    })
}
