/** The members of a cluster, all in this process, and the two ways in which a program that has written ends. */
import { execFile } from 'node:child_process'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { openNode, restoreSnapshot } from 'nitrostate'
import type { Logger, Node, NodeOptions } from 'nitrostate'

export type Members = readonly [Node, ...Node[]]

/** With these sizes nothing reaches the state database while a program runs. */
export const neverFlush = { flushIntervalMs: 3_600_000, flushBytes: 1 << 30 }

/** A member that cannot read its state would rebuild it unnoticed, or wait for a peer for ever. So this ends the program. */
export const logger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error(fields, message) {
    if (!message.includes('state')) return
    console.error(message, JSON.stringify(fields))
    process.exit(1)
  },
  child: () => logger,
}

/** Opens the members `n1`, `n2` and so on, one for each address, in folders of these names. */
export async function openMembers(
  directory: string,
  addresses: readonly string[],
  options: NodeOptions = {},
): Promise<Members> {
  const peers = Object.fromEntries(addresses.map((address, at) => [`n${at + 1}`, address]))
  const opening = Object.entries(peers).map(([name, listen]) =>
    openNode({ name, listen, peers, dataDir: join(directory, name), timeoutMs: 60_000, logger, ...options }),
  )
  const [first, ...others] = await Promise.all(opening)
  if (first === undefined) throw new Error('no address was given')
  await Promise.all([first, ...others].map((node) => node.ready()))
  return [first, ...others]
}

export async function closeMembers(members: Members): Promise<void> {
  await Promise.all(members.map((node) => node.close()))
}

export async function saveBackup(node: Node, directory: string): Promise<void> {
  const manifest = new URL(import.meta.resolve('nitrostate/package.json'))
  const { bin } = JSON.parse(readFileSync(manifest, 'utf8')) as { bin: { nitrostate: string } }
  const args = ['snapshot', 'save', join(directory, 'backup'), '--endpoints', node.address]
  await promisify(execFile)(process.execPath, [fileURLToPath(new URL(bin.nitrostate, manifest)), ...args])
}

/** Makes the backup the only member of a new cluster, and resolves with the directory for {@link openMembers}. */
export async function restoreBackup(directory: string, listen: string): Promise<string> {
  const restored = join(directory, 'restored')
  await restoreSnapshot({ file: join(directory, 'backup'), dataDir: join(restored, 'n1'), name: 'n1', listen })
  return restored
}

/** Ends this process as `kill -9` does. */
export function kill(): void {
  process.kill(process.pid, 'SIGKILL')
}

/** Whether a device has a text among its unsent changes. No receipt tells that, so this looks at the files. */
export function hasWritten(storage: string, text: string): boolean {
  try {
    const entries = readdirSync(join(storage, 'changes'), { recursive: true, withFileTypes: true })
    return entries.some((entry) => entry.isFile() && readFileSync(join(entry.parentPath, entry.name)).includes(text))
  } catch (error) {
    // The folder comes with the first change, and the device renames files meanwhile.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false
    throw error
  }
}
