/**
 * The socket through which commands reach a node that has no address. It lies in a temporary folder that only the node's
 * user can enter; on Windows it is a named pipe, to which other users cannot write. No failure here affects the node.
 */
import { once } from 'node:events'
import { lutimesSync, mkdtempSync, rmdirSync, unlinkSync } from 'node:fs'
import { createServer } from 'node:net'
import type { Server, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, resolve, sep } from 'node:path'
// The global timers may be those of a simulated browser, which have no `unref`.
import timers from 'node:timers'
import {
  hex,
  lacksDenoPermission,
  messageOf,
  noAddress,
  systemRandom,
  systemScheduler,
  utf8,
} from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { Link } from '../../../net/index.ts'
import { acceptOver } from '../../../net/node.ts'
import { readMembership } from '../../replica/index.ts'
import type { ReplicaPorts } from '../../replica/index.ts'
import { absolutePath, nodeFiles } from '../../disk/index.ts'
import type { NodeOptions } from '../options.ts'
import { directoryId, isInPrivateFolder, readSocketFile, removeSocketFile, writeSocketFile } from './socket-file.ts'
import type { SocketRecord } from './socket-file.ts'

export interface OwnerSocketOptions {
  /** The caller holds its lock. */
  readonly dataDir: string
  readonly logger: Logger
  readonly accept: (link: Link) => void
  /** The folders to try, in order. Default: the system's temporary ones. */
  readonly places?: readonly string[] | undefined
}

const refreshMs = 60_000
/** A socket's path may have 103 bytes. This leaves room for our names, and for the `/proc/PID/root` that a command may put in front. */
const placeBytesMax = 60
const ownPath = /\/nitrostate-\w{6}\/sock$/
/** How long a connection has to take its last frames after the node has ended. */
const lingerMs = 1_000

/** Whether a node has a real directory, which names no port of it. `bound` is empty if the node does not listen. */
export async function needsSocket(
  { dataDir, discover, name = 'node', ports }: NodeOptions,
  bound: string,
  { files, scheduler }: ReplicaPorts,
): Promise<boolean> {
  const isSimulated = files !== nodeFiles || scheduler !== systemScheduler || ports?.transport !== undefined
  if (dataDir === undefined || discover !== undefined || isSimulated) return false
  if (bound === '') return true
  // A node that was founded without `listen` keeps the placeholder until its address is updated.
  const recorded = await readMembership(files, dataDir).catch(() => undefined)
  return recorded?.configuration.members.some((one) => one.name === name && one.address === noAddress) === true
}

export class OwnerSocket {
  private readonly options: OwnerSocketOptions
  private readonly dataDir: string
  private readonly connections = new Set<Socket>()
  private readonly timer = timers.setInterval(() => void this.refresh(), refreshMs).unref()
  private refreshing: Promise<void> = Promise.resolve()
  private directory: string | undefined
  private server: Server | undefined
  private record: SocketRecord | undefined
  private hasWarned = false

  constructor(options: OwnerSocketOptions) {
    this.options = options
    this.dataDir = absolutePath(options.dataDir)
  }

  /** Makes the socket and its file unless they exist, since a cleaner may empty the temporary folder. Never rejects. */
  refresh(): Promise<void> {
    return (this.refreshing = this.refreshing.then(() => this.repair()).catch((error: unknown) => this.warn(error)))
  }

  private async repair(): Promise<void> {
    const directory = (this.directory ??= directoryId(this.dataDir))
    if (directoryId(this.dataDir) !== directory) return
    const found = readSocketFile(this.dataDir)
    // A process that was killed has left this. The socket that a copy names belongs to the original's node.
    if (this.record === undefined && found?.directory === directory) removeSocket(found.path)
    if (!touch(this.record?.path)) {
      this.stopListening()
      this.record = { directory, pid: process.pid, ...(await this.listenSomewhere()) }
    }
    if (this.record !== undefined && !this.isOwn(found)) writeSocketFile(this.dataDir, this.record)
  }

  private isOwn(found: SocketRecord | undefined): boolean {
    return found !== undefined && JSON.stringify(found) === JSON.stringify(this.record)
  }

  private async listenSomewhere(): Promise<Pick<SocketRecord, 'path' | 'uid' | 'failure'>> {
    const reasons: string[] = []
    const { places = systemPlaces() } = this.options
    for (const place of places) {
      let path: string | undefined
      try {
        path = this.newPathIn(place)
        await this.listen(path)
        return { path, uid: process.geteuid?.() }
      } catch (error) {
        removeSocket(path)
        reasons.push(messageOf(error))
      }
    }
    const failure = reasons.join('; ') || 'the process is not permitted to make one'
    this.warn(failure)
    return { failure }
  }

  /** The name is random, so nobody can occupy it beforehand. */
  private newPathIn(place: string): string {
    if (process.platform === 'win32') return `\\\\.\\pipe\\nitrostate-${hex(systemRandom.bytes(16))}`
    const parent = resolve(place)
    if (utf8(parent).length > placeBytesMax) throw new Error(`the path ${parent} is too long for a socket`)
    if ((parent + sep).startsWith(this.dataDir + sep)) throw new Error(`${parent} is within the data directory`)
    const path = `${mkdtempSync(resolve(parent, 'nitrostate-'))}/sock`
    if (isInPrivateFolder(path, process.geteuid?.())) return path
    rmdirSync(dirname(path))
    throw new Error(`${parent} cannot keep other users out of a folder`)
  }

  private async listen(path: string): Promise<void> {
    const server = createServer((socket) => this.take(socket)).unref()
    // A failed accept, as when descriptors are short, must not become an uncaught error.
    server.on('error', () => undefined)
    // Without `exclusive`, a worker of node:cluster would have its primary listen.
    await once(server.listen({ path, exclusive: true }), 'listening')
    this.server = server
  }

  private take(socket: Socket): void {
    this.connections.add(socket.unref())
    socket.once('close', () => this.connections.delete(socket))
    acceptOver(socket, systemScheduler, { linksPages: true, remote: 'localhost:0' }).then(
      this.options.accept,
      (error: unknown) => {
        if (!socket.destroyed) this.warn(error)
        socket.destroy()
      },
    )
  }

  private warn(cause: unknown): void {
    if (this.hasWarned) return
    this.hasWarned = true
    this.options.logger.warn({ reason: messageOf(cause) }, 'commands with --data-dir cannot reach this node')
  }

  private stopListening(): void {
    this.server?.close()
    this.server = undefined
    removeSocket(this.record?.path)
  }

  /** The caller has closed the links. */
  async close(): Promise<void> {
    timers.clearInterval(this.timer)
    await this.refreshing
    this.stopListening()
    for (const socket of this.connections) timers.setTimeout(() => socket.destroy(), lingerMs).unref()
    try {
      // The lock has been released, so the file may be that of the next node already.
      if (this.isOwn(readSocketFile(this.dataDir))) removeSocketFile(this.dataDir)
    } catch {
      // A command finds out that nothing listens.
    }
  }
}

/** Containers with a read-only root usually still have `/dev/shm`. */
function systemPlaces(): readonly string[] {
  return lacksDenoPermission('read', 'write', 'env', 'net', 'sys') ? [] : [...new Set([tmpdir(), '/tmp', '/dev/shm'])]
}

/** Marks a socket as used, for cleaners that go by age. Returns false if it is gone. */
function touch(path: string | undefined): boolean {
  if (path === undefined) return false
  if (process.platform === 'win32') return true
  try {
    if (!isInPrivateFolder(path, process.geteuid?.())) return false
    for (const one of [path, dirname(path)]) lutimesSync(one, new Date(), new Date())
    return true
  } catch {
    return false
  }
}

/** Removes a socket and its folder. The path may come from a file, so it must be like those that this user's nodes make. */
function removeSocket(path: string | undefined): void {
  if (path === undefined || !ownPath.test(path) || !isInPrivateFolder(path, process.geteuid?.())) return
  for (const remove of [() => unlinkSync(path), () => rmdirSync(dirname(path))]) {
    try {
      remove()
    } catch {
      // It is gone already, or stays for the system's cleaner.
    }
  }
}
