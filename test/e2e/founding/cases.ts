/** What happens to a service after its permission to found a cluster has lapsed. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Report, expect, until } from '../harness/index.ts'
import type { Network } from '../partitions/network.ts'
import type { Fleet } from '../replicas/fleet.ts'
import { expectNoCluster } from '../replicas/founding.ts'
import type { Replica } from '../replicas/replica.ts'
import { expectMarker, writeMarker } from '../replicas/requests.ts'

export type Case = (report: Report, fleet: Fleet, network: Network) => Promise<void>

/** The time that the first deploy has for founding the cluster. */
const permissionMs = 45_000
/** Far longer than replicas take to found a cluster, or to restore a small archive. */
const waitingMs = 45_000
const continuousMs = 2_000

/** Starts three new replicas, which all have the same settings. */
type Deploy = (beforeStart?: (replicas: readonly Replica[]) => Promise<void>) => Promise<readonly Replica[]>

/** Makes the first deploy, and resolves once its permission has lapsed. `bucket` is the folder of an archive. */
async function firstDeploy(fleet: Fleet, bucket?: string): Promise<Deploy> {
  const untilMs = Date.now() + permissionMs
  const deploy: Deploy = async (beforeStart) => {
    const replicas = fleet.add(3, { foundUntil: new Date(untilMs).toISOString() })
    for (const replica of replicas) Object.assign(replica.options, bucket && backupOptions(replica, bucket))
    await beforeStart?.(replicas)
    return replicas.map((replica) => replica.start())
  }
  const [first] = await deploy()
  await fleet.settled()
  await writeMarker(first)
  await until('the permission has lapsed', () => Date.now() > untilMs)
  return deploy
}

function backupOptions({ kind, dataDir }: Replica, bucket: string): object {
  const dir = `${dataDir}.backups`
  const command = `cp "$1" "${bucket}/.$$" && mv "${bucket}/.$$" "${bucket}/\${1##*/}"`
  const listCommand = `ls "${bucket}"`
  const fetchCommand = `while read -r name; do cp "${bucket}/$name" "$1" || exit; done < "$2"`
  if (kind === 'openNode') return { backup: { dir, continuousMs, command, listCommand, fetchCommand } }
  return {
    backupDir: dir,
    backupContinuous: `${continuousMs}ms`,
    backupCommand: command,
    backupListCommand: listCommand,
    backupFetchCommand: fetchCommand,
  }
}

function makeBucket({ directory }: Fleet): string {
  const bucket = join(directory, 'bucket')
  mkdirSync(bucket)
  return bucket
}

async function deployDuringPartition(report: Report, fleet: Fleet, network: Network, deploy: Deploy, reason: RegExp) {
  const { clusterId } = await fleet.settled()
  const old = fleet.replicas
  const hostsOf = (replicas: readonly Replica[]): string[] => replicas.map(({ host }) => host)
  const next = await deploy(async (replicas) => {
    for (const side of [old, replicas]) for (const replica of side) fleet.publish(side, replica)
    const blocks = [
      { from: hostsOf(old), to: hostsOf(replicas) },
      { from: hostsOf(replicas), to: hostsOf(old) },
    ]
    await network.set(blocks, hostsOf(fleet.replicas))
  })
  await report.check('the new replicas found nothing, and one says why', async () => {
    await expectNoCluster(next, waitingMs)
    const reasons = await Promise.all(next.map((replica) => replica.waiting()))
    const said = reasons.find((one) => reason.test(one))
    expect(said !== undefined, reasons.join('\n'))
    return said
  })
  await report.check('the old replicas go on taking writes', () => writeMarker(old[0]))
  await report.check('the new replicas join once the network is whole, and the deploy ends', async () => {
    await network.set([], hostsOf(fleet.replicas))
    for (const replica of fleet.replicas) fleet.publish(fleet.replicas, replica)
    await fleet.settled()
    for (const replica of old) await fleet.retire([replica])
    expect((await fleet.settled()).clusterId === clusterId, 'the service has another cluster')
    await expectMarker(fleet)
  })
}

const namesPermission = /foundUntil|found-until|FOUND_UNTIL/

export const partition: Case = async (report, fleet, network) =>
  deployDuringPartition(report, fleet, network, await firstDeploy(fleet), namesPermission)

export const archive: Case = async (report, fleet, network) =>
  deployDuringPartition(report, fleet, network, await firstDeploy(fleet, makeBucket(fleet)), /archive/)

export const vanished: Case = async (report, fleet) => {
  const bucket = makeBucket(fleet)
  const deploy = await firstDeploy(fleet, bucket)
  await report.check('after the loss of all disks, the archive is restored', async () => {
    await fleet.retire(fleet.replicas)
    await deploy()
    await fleet.settled()
    await expectMarker(fleet)
  })
  await report.check('once the archive has vanished too, the replicas wait, and one says why', async () => {
    await fleet.retire(fleet.replicas)
    for (const name of readdirSync(bucket)) rmSync(join(bucket, name))
    const next = await deploy()
    await expectNoCluster(next, waitingMs)
    const reasons = await Promise.all(next.map((replica) => replica.waiting()))
    const said = reasons.find((one) => namesPermission.test(one))
    expect(said !== undefined, reasons.join('\n'))
    return said
  })
}
