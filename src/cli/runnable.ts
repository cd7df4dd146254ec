/**
 * Checks whether the CLI can execute a child command, because the system's spawn error does not say how to fix the
 * problem.
 */
import { constants, type Stats, accessSync, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'

/** The reason why a command can't be run, and the exit code that shells use for it. */
export interface Obstacle {
  readonly reason: string
  readonly exitCode: 126 | 127
}

/** Finds the obstacle to running a command; undefined if there seems to be none. */
export function obstacleOf(command: string): Obstacle | undefined {
  const isPath = command.includes('/')
  const places = isPath ? [command] : (process.env['PATH'] ?? '').split(delimiter).map((one) => join(one, command))
  const found = places.flatMap((path) => {
    const stats = statsOf(path)
    return stats === undefined ? [] : [{ path, stats }]
  })
  const [first] = found
  if (first === undefined) {
    return { reason: isPath ? `${command} does not exist` : `there is no command ${command}`, exitCode: 127 }
  }
  if (found.some(({ path, stats }) => stats.isFile() && isExecutable(path))) return undefined
  const reason = first.stats.isDirectory() ? 'is a directory' : `is not executable: chmod +x ${first.path}`
  return { reason: `${command} ${reason}`, exitCode: 126 }
}

function statsOf(path: string): Stats | undefined {
  try {
    return statSync(path)
  } catch {
    return undefined
  }
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
