/**
 * Finds the data that a node was meant to have, so that it founds no empty cluster beside it. That is data in a folder of its
 * data directory, or in the directory above. Sibling folders are other nodes' own.
 */
import { NitroError } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { readIdentity } from '../../disk/index.ts'
import { readMembership } from '../members/membership-file.ts'
import type { WorkerLayout } from '../ports/discovery-options.ts'
import type { ReplicaOptions } from '../ports/options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { memberFiles } from './member-files.ts'
import { fetchedName, seedName } from './seed.ts'
import { obstacleIn } from './single-node.ts'
import type { Obstacle } from './single-node.ts'

/** Whether a directory has a member or a restored backup. A first start that was interrupted has left neither. */
async function holdsData(files: Files, path: string): Promise<boolean> {
  const names = await namesIn(files, path)
  if (!names.includes('identity')) return false
  if (names.includes(seedName) && !names.includes(fetchedName)) return true
  if (!names.includes('log')) return false
  return readIdentity(files, path).then(
    (identity) => identity?.stage === 'member',
    () => true,
  )
}

/** For a node without `discover` that is to found a cluster in `dataDir`. Throws `InvalidArgument`. */
export async function checkNoUnusedData(files: Files, dataDir: string, name: string): Promise<void> {
  if (await holdsData(files, dataDir)) return
  const found = [...(await dataAround(files, dataDir)), ...(await dataBelow(files, `${dataDir}/set-aside`))]
  const [path] = found
  if (path === undefined) return
  const table = (await readMembership(files, path).catch(() => undefined))?.configuration
  const recovery = `nitrostate member recover ${found.join(' ')} --data-dir NEW --name ${name} --listen 127.0.0.1:7401`
  const advice =
    (table?.members.length ?? 1) > 1
      ? `start its cluster again, or make a single node of it with "${recovery}" and give NEW as the data directory`
      : 'give that as the data directory'
  const forScripts = `. Replicas need the option discover, and a script reaches running replicas with ${connectCall(dataDir)}`
  throw new NitroError(
    'InvalidArgument',
    describe(dataDir, path, advice) + (isFolderOfPort(dataDir, path) ? forScripts : ''),
  )
}

/** How a script connects to the node or the replicas that run in a data directory. */
export function connectCall(dataDir: string): string {
  return `connect({ dataDir: '${dataDir}' })`
}

/** Says why a replica must not found a cluster, and what to do; undefined if it may. */
export async function unusedDataOfReplica(
  ports: ReplicaPorts,
  { dataDir, discovery }: Pick<ReplicaOptions, 'dataDir' | 'discovery'>,
): Promise<string | undefined> {
  const { files } = ports
  const layout = discovery?.worker
  if (layout === undefined) {
    const [path] = await dataAround(files, dataDir)
    const advice = 'stop all replicas, give that as the data directory of one, and give the others empty ones'
    return path && describe(dataDir, path, advice)
  }
  const { folders, mayTakeOver, own, root } = layout
  if (mayTakeOver) return undefined
  if (await holdsData(files, root)) {
    const obstacle = (await obstacleIn(ports, root)) ?? { why: 'the replicas have begun another cluster' }
    return takeoverAdvice(layout, obstacle, discovery?.archive !== undefined)
  }
  const path = (await dataAround(files, root)).find((one) => !folders.includes(one))
  if (path === undefined) return undefined
  if (!path.startsWith(`${root}/`)) return describe(own, path, 'give that as the data directory')
  const moving = `${clearing(layout)}, and put that folder and those of the other members of its cluster in their places`
  return describe(own, path, isFolderOfPort(root, path) ? `list the former ports in discover, or ${moving}` : moving)
}

/** A replica without `listen` names its folder after its port. */
function isFolderOfPort(dataDir: string, path: string): boolean {
  return /^\d+$/.test(path.slice(dataDir.length + 1))
}

/** Says why workers do not get the member whose files are in their root, and how they can. */
export function takeoverAdvice(layout: WorkerLayout, obstacle: Obstacle, hasArchive: boolean): string {
  const { root } = layout
  const [first] = layout.folders
  const moving = `move the files of that node from ${root} into a new folder ${first}`
  const recovering = `run "nitrostate member recover ${root} --data-dir NEW", and move NEW to ${first}`
  const steps = {
    nothing: moving,
    recovery: recovering,
    'other members': `${moving}, and those of the other members into the other folders (if most are lost, ${recovering})`,
  }
  const emptying = hasArchive ? ', give them an empty archive' : ''
  const advice = `stop that node, ${clearing(layout)}${emptying}, and ${steps[obstacle.needs ?? 'nothing']}`
  return `dataDir: the replicas do not take over the node in ${root}, because ${obstacle.why}. ${usage(advice)}`
}

/** The folders have identities of their own, which do not fit the data. */
function clearing({ folders }: WorkerLayout): string {
  return `stop all replicas, move their folders (${folders.join(', ')}) elsewhere`
}

async function dataAround(files: Files, directory: string): Promise<readonly string[]> {
  const parent = /^(.+)[/\\][^/\\]+[/\\]*$/.exec(directory)?.[1]
  return parent !== undefined && (await holdsData(files, parent)) ? [parent] : dataBelow(files, directory)
}

async function dataBelow(files: Files, directory: string): Promise<readonly string[]> {
  const found: string[] = []
  for (const name of await namesIn(files, directory)) {
    const path = `${directory}/${name}`
    if (!Object.hasOwn(memberFiles, name.replace(/\.tmp$/, '')) && (await holdsData(files, path))) found.push(path)
  }
  return found
}

/** A file, or a folder of another user, counts as empty. */
function namesIn(files: Files, path: string): Promise<readonly string[]> {
  return files.list(path).catch(() => [])
}

function describe(directory: string, path: string, advice: string): string {
  return `dataDir: this node has no data in ${directory}, but ${path} holds some. ${usage(advice)}`
}

function usage(advice: string): string {
  return `To use it, ${advice}; otherwise move it elsewhere, or choose another data directory`
}
