/**
 * Lists the CLI commands that modify keys or the cluster, and therefore print which environment they act on. Service
 * commands print that themselves.
 */
import type { Command } from 'commander'
import { wordsOf } from './help.ts'

/** Maps a command to its mutating subcommands. An empty list means that the command always mutates. */
const changing: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(
    ['put', 'del', 'txn', 'compact', 'import', 'lock', 'elect', 'invite', 'transfer', 'bench', 'draw'].map((name) => [
      name,
      [],
    ]),
  ),
  lease: ['grant', 'revoke'],
  program: ['deploy', 'call', 'rollback', 'remove'],
  doc: ['delete', 'forget'],
  trust: ['revoke', 'require', 'allow-plain'],
  auth: ['enable', 'disable'],
  user: ['add', 'delete', 'passwd', 'grant-role', 'revoke-role'],
  role: ['add', 'delete', 'grant-permission', 'revoke-permission'],
  member: ['add', 'promote', 'update', 'remove', 'replace'],
}

export function isChanging(command: Command): boolean {
  const [first = '', second = ''] = wordsOf(command)
  const seconds = changing[first]
  return seconds !== undefined && (seconds.length === 0 || seconds.includes(second))
}
