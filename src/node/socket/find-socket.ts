/** Finds the socket of the node that runs in a data directory, for the directory's owner. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { NitroError } from '../../../base/index.ts'
import { directoryId, isInPrivateFolder, readSocketFile } from './socket-file.ts'

/** Returns `unix:PATH` of a socket that accepts connections. Throws `Unavailable`, with the reason. */
export async function findSocket(dataDir: string): Promise<string> {
  const record = readSocketFile(dataDir)
  const stopped = `no node is running in ${dataDir}`
  if (record === undefined) {
    throw unavailable(`${stopped}, or it has made no socket: its log says why`)
  }
  const { path, pid, uid, failure } = record
  if (record.directory !== directoryId(dataDir))
    throw unavailable(`${stopped}, which may be a copy of a node's directory`)
  if (path === undefined) {
    const remedy = 'set TMPDIR to a writable folder, or open it with the option listen'
    throw unavailable(`the node of ${dataDir} could not make a socket (${failure}): ${remedy}`)
  }
  // On Linux, the second path leads into a temporary folder that the process has to itself, as under systemd's PrivateTmp.
  const paths = [path, `/proc/${pid}/root${path}`]
  const found = process.platform === 'win32' ? path : paths.find((one) => isInPrivateFolder(one, uid))
  const code = found === undefined ? 'ENOENT' : await refusalAt(found)
  if (code === undefined) return `unix:${found}`
  if (code === 'ECONNREFUSED') throw unavailable(`${stopped}: its process ${pid} has ended`)
  if (code === 'EACCES' || code === 'EPERM')
    throw unavailable(`only the user who runs the node of ${dataDir} can reach it`)
  throw unavailable(
    `${stopped}, or its socket ${path} is out of reach (${code}): run the command in the node's container, or open the node ` +
      'with the option listen. A node replaces a deleted socket within a minute',
  )
}

/** The system's code for a failed connection; undefined if it succeeds. */
async function refusalAt(path: string): Promise<string | undefined> {
  const socket = connect({ path })
  try {
    await once(socket, 'connect')
    return undefined
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code)
  } finally {
    socket.destroy()
  }
}

function unavailable(message: string): NitroError {
  return new NitroError('Unavailable', message)
}
