/** Replicas come back from crashes, lost files and new addresses with no command but a restart. */
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, until } from '../harness/index.ts'
import type { Case, Fleet } from './fleet.ts'
import type { Replica } from './replica.ts'
import { expectMarker, writeMarker } from './requests.ts'

export const healing: Case = async (report, fleet) => {
  await fleet.grow(4, { removeAfterMs: 15_000 })
  const { leader: killed, followers } = await fleet.settled()
  await writeMarker(killed)
  const { name } = await killed.status()
  const members = () => followers[0].asOwner(({ admin }) => admin.members())

  await report.check('a killed voter is swapped within 15 seconds', async () => {
    await killed.process.kill()
    const startMs = performance.now()
    const isSwapped = async (): Promise<boolean> => {
      const voters = (await members()).filter(({ role }) => role !== 'learner')
      return voters.length === 3 && voters.every((voter) => voter.name !== name)
    }
    await until('the learner has its vote', isSwapped, { timeoutMs: 15_000, everyMs: 250 })
    return `${Math.round(performance.now() - startMs)} ms`
  })
  await report.check('it is removed while it is away, and rejoins after a restart', async () => {
    await until('it is removed', async () => (await members()).every((one) => one.name !== name), { everyMs: 500 })
    await killed.start().endsWith('Removed')
    await expectRejoin(fleet, killed, name)
  })

  const faults: Record<string, (replica: Replica, name: string, leader: Replica) => Promise<void>> = {
    'that is wiped': (replica) => replica.wipe(),
    'with a damaged log': (replica) => overwrite(replica, 'log', /^wal-/),
    'with a damaged identity': (replica) => overwrite(replica, '.', /^identity$/),
    'that an operator removes': async (replica, member, leader) => {
      await leader.command('member', 'remove', member)
      await replica.endsWith('Removed')
    },
  }
  for (const [title, inject] of Object.entries(faults)) {
    const {
      leader,
      followers: [voter],
    } = await fleet.settled()
    await report.check(`a voter ${title} rejoins after a restart`, async () => {
      const before = await voter.status()
      await inject(voter, before.name, leader)
      await expectRejoin(fleet, voter, before.name)
    })
  }
}

async function overwrite(replica: Replica, folder: string, files: RegExp): Promise<void> {
  await replica.process.kill()
  for (const file of readdirSync(join(replica.dataDir, folder)).filter((one) => files.test(one))) {
    const path = join(replica.dataDir, folder, file)
    writeFileSync(path, Buffer.alloc(statSync(path).size, 'damage'))
  }
}

async function expectRejoin(fleet: Fleet, replica: Replica, oldName: string): Promise<void> {
  replica.start()
  await fleet.settled()
  expect((await replica.status()).name !== oldName, `it still calls itself ${oldName}`)
  await expectMarker(fleet)
  await until('its old files are deleted', () => !existsSync(join(replica.dataDir, 'set-aside')))
}

export const addresses: Case = async (report, fleet) => {
  await fleet.grow(4)
  const { replicas } = fleet
  const names = async (): Promise<string> => (await fleet.settled()).members.map(({ name }) => name).join(', ')
  const before = await names()
  await writeMarker(replicas[0])
  const restartOn = async (hosts: readonly string[]): Promise<void> => {
    for (const [at, replica] of replicas.entries()) replica.host = hosts[at]
    fleet.publish()
    for (const replica of replicas) replica.start()
    const after = await names()
    expect(after === before, `the members were ${before}, and are ${after}`)
    await expectMarker(fleet)
  }
  await report.check('all replicas stop, restart on new addresses, and keep their data', async () => {
    await Promise.all(replicas.map((replica) => replica.stop()))
    await restartOn(replicas.map(() => fleet.nextHost()))
  })
  await report.check("all are killed, restart on each other's addresses, and keep their data", async () => {
    await Promise.all(replicas.map((replica) => replica.process.kill()))
    await restartOn(replicas.map(({ host }) => host).toReversed())
  })
  await report.check('the command line finds a moved replica through its data directory', async () => {
    const list = await replicas[0].command('member', 'list')
    expect(
      replicas.every(({ address }) => list.includes(address)),
      list,
    )
  })
}
