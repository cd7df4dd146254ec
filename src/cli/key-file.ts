/** The option for the private key of encrypted backups, which all commands that read a backup share. */
import { Option } from 'commander'
import { homePath } from '../server/index.ts'

/** `--key-file`. Its value is the option `keyFile`. */
export function keyFileOption(): Option {
  return new Option('--key-file <file>', 'file with the private key of an encrypted backup').argParser(homePath)
}
