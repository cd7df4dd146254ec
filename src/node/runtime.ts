import { NitroError } from '../../base/index.ts'

/** Whether this is Node itself. Deno and Bun imitate its modules, but not its inspector and its hooks for promises. */
export const isRealNode: boolean = !('bun' in process.versions || 'deno' in process.versions)

const oldestNode = 26

/** The error for a Node that is too old, on which the guards of programs would fail unnoticed. npm only warns about it. */
export function runtimeRefusal(version: string = process.versions.node): NitroError | undefined {
  if (!isRealNode || Number.parseInt(version, 10) >= oldestNode) return undefined
  return new NitroError('InvalidArgument', `NitroState needs Node ${oldestNode} or later, and this is Node ${version}`)
}
