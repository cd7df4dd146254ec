/** Tests servers whose disk is full or whose file size limit is reached. */
import { spawnSync } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readdirSync, rmSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, ExpectedState, atExit, expect, until } from '../harness/index.ts'
import type { ScenarioContext } from '../harness/index.ts'
import { filledByAnother } from './reserve.ts'

const names = ['n1', 'n2', 'n3']
const valueBytes = 256 * 1024
const smallMb = 64

export async function fullDisks(context: ScenarioContext): Promise<void> {
  const { report, directory } = context
  report.section('full disks')
  await fileSizeLimit(report, directory)
  const mount = join(directory, 'small')
  mkdirSync(mount)
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${smallMb}m`, 'none', mount])
  if (mounted.status !== 0) {
    report.note('no file system of a limited size can be mounted here; the limit of file sizes stands for it')
    return
  }
  const unmount = atExit(() => void spawnSync('umount', ['-l', mount]))
  try {
    await filledByAnother(context, mount, fillUp)
    for (const name of readdirSync(mount)) rmSync(join(mount, name), { recursive: true })
    await smallDisk(report, join(mount, 'cluster'), mount)
  } finally {
    unmount()
  }
}

async function fileSizeLimit(report: ScenarioContext['report'], directory: string): Promise<void> {
  const cluster = await Cluster.make({ directory: join(directory, 'limited'), founders: ['n1'] })
  try {
    await report.check('a process that may not make files large enough says DiskFull and ends with 1', async () => {
      const limited = ['sh', '-c', 'trap "" XFSZ; ulimit -f 2048; exec "$@"', 'limited']
      const { code } = await cluster.start('n1', { wrapper: limited }).end()
      const said = /^error: DiskFull: .*/m.exec(cluster.server('n1').stderr)?.[0]
      expect(code === 1 && said !== undefined, () => `exit code ${code}\n${cluster.server('n1').tail()}`)
      return said
    })
    await report.check('without the limit the same directory works', async () => {
      await cluster.startWhole(['n1'])
      await (await cluster.client()).store.put('a', 'b')
    })
  } finally {
    await cluster.close()
  }
}

/** Only n3 lives on the small disk. */
async function smallDisk(report: ScenarioContext['report'], small: string, mount: string): Promise<void> {
  const cluster = await Cluster.make({
    directory: join(mount, '..', 'cluster'),
    founders: names,
    dataDirs: { n3: small },
  })
  const promises = new ExpectedState()
  try {
    await cluster.startWhole(names)
    const client = await cluster.client()
    const saysFull = async (): Promise<boolean> => {
      expect(cluster.server('n3').running, () => cluster.server('n3').tail())
      const response = await fetch(`http://${cluster.at('n3').address}/readyz?verbose`)
      const said = await response.text()
      return response.status === 503 && said.includes('lack of disk space')
    }
    await report.check('a node whose disk fills up keeps running, and says why it is not ready', async () => {
      for (let at = 0; at * valueBytes < smallMb * (1 << 20); at++) {
        await promises.put(client, `fill/${at}`, `${at} `.padEnd(valueBytes, 'x'))
      }
      await until('n3 says that its disk is full', saysFull)
    })
    await report.check('the others go on, every write is acknowledged', async () => {
      for (let at = 0; at < 20; at++) await promises.put(client, `more/${at}`, `more ${at}`)
      await cluster.whole(['n1', 'n2'])
      expect(promises.doubtful.size + promises.refused.size === 0, 'writes failed')
    })
    await report.check('it starts on a disk without a free block, and says so again', async () => {
      await cluster.server('n3').kill()
      fillUp(join(mount, 'ballast'))
      cluster.start('n3')
      await until('n3 says that its disk is full', saysFull)
    })
    await report.check('with more space it is a member like before, and nothing is lost', async () => {
      const grown = spawnSync('mount', ['-o', 'remount,size=512m', mount], { encoding: 'utf8' })
      expect(grown.status === 0, grown.stderr)
      await cluster.whole(names)
      await cluster.hashesAgree(names)
      return promises.verify('n3', await cluster.contents('n3'))
    })
  } finally {
    await cluster.close()
  }
}

/** Writes a file until the disk has no free block. */
function fillUp(path: string): void {
  const file = openSync(path, 'w')
  for (const size of [1 << 20, 4096]) {
    try {
      for (;;) writeSync(file, Buffer.alloc(size, 1))
    } catch (error) {
      expect(error instanceof Error && /ENOSPC/.test(error.message), String(error))
    }
  }
  closeSync(file)
}
