/**
 * Finds the limit on this process's memory that the kernel enforces. `process.constrainedMemory()` takes a reservation of
 * cgroup v1 for a limit, and overlooks the limits of parent groups, such as a pod or a slice of systemd.
 */
import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { isShortage } from './descriptor-shortage.ts'

/** Returns undefined if there is no such file. */
type ReadText = (path: string) => string | undefined

const mountsPath = '/proc/self/mountinfo'
/** A host may have thousands of mounts, so they are read once. */
let groupMounts: string | undefined

/** The limit in bytes. Throws while the process is out of descriptors. */
export function memoryLimit(): number {
  groupMounts ??= (readText(mountsPath)?.split('\n') ?? []).filter((line) => line.includes(' - cgroup')).join('\n')
  return Math.min(totalmem() || Infinity, enforcedLimit(process.constrainedMemory() || Infinity, groupMounts, readText))
}

/** `reported` is Node's figure, which also covers `ulimit`. `mounts` has the format of mountinfo. */
export function enforcedLimit(reported: number, mounts: string, read: ReadText): number {
  const groups = read('/proc/self/cgroup') ?? ''
  const bytesIn = (folder: string, name: string): number => Number(read(`${folder}/memory.${name}`)) || Infinity
  const v1 = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m.exec(groups)?.[1]
  if (v1 === undefined) {
    const folders = foldersOf(/^0::(.*)$/m.exec(groups)?.[1], mounts, / - cgroup2 /, '/sys/fs/cgroup')
    // Above `high` the kernel does not kill a process, but throttles it until it is of no use.
    return Math.min(reported, ...folders.flatMap((one) => [bytesIn(one, 'max'), bytesIn(one, 'high')]))
  }
  const folders = foldersOf(v1, mounts, / - cgroup .*[ ,]memory(?:,|$)/, '/sys/fs/cgroup/memory')
  const own = folders.find((one) => bytesIn(one, 'limit_in_bytes') < Infinity)
  if (own === undefined) return reported
  const isReservation = folders.some((one) => bytesIn(one, 'soft_limit_in_bytes') === reported)
  // The statistics also cover parents that a container cannot see. Those of the host's root group are slow to read.
  const isRoot = read(`${own}/release_agent`) !== undefined
  const inherited = /^hierarchical_memory_limit (\d+)/m.exec(isRoot ? '' : (read(`${own}/memory.stat`) ?? ''))?.[1]
  return Math.min(isReservation ? Infinity : reported, bytesIn(own, 'limit_in_bytes'), Number(inherited) || Infinity)
}

/** The folders of a group and of its visible parents, innermost first. A container often has only its own group mounted. */
function foldersOf(group: string | undefined, mounts: string, kind: RegExp, usualPlace: string): string[] {
  // A path with ".." lies outside the cgroup namespace, so no visible group is its parent.
  if (group === undefined || group.startsWith('/..')) return []
  const [root = '/', place = usualPlace] =
    mounts
      .split('\n')
      .filter((line) => kind.test(line))
      .map((line) => line.split(' ').slice(3, 5))
      .find(([top]) => top === '/' || `${group}/`.startsWith(`${top}/`)) ?? []
  const names = group.slice(root.length).split('/').filter(Boolean)
  return [place, ...names].map((_, at, all) => all.slice(0, all.length - at).join('/'))
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if (isShortage(error)) throw error
    return undefined
  }
}
