/** Tests the Docker image without Docker: runs the image's command from the files that `layout.sh` produces. */
import { join } from 'node:path'
import { expect, freePorts, root } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { entrypoint, instruction, uid } from './image.ts'
import type { Image } from './image.ts'
import { RunningProcess, deployFile, runToExit, output } from './processes.ts'

export async function docker(report: Report, image: Image): Promise<void> {
  report.section('Docker: layout.sh, and a server from there')
  const volume = image.volume('docker')
  const [port] = await freePorts(1)
  const command = (JSON.parse(instruction('CMD')) as string[]).map((word) =>
    word.replace(instruction('VOLUME'), volume),
  )
  const start = async (): Promise<RunningProcess> => {
    const launch = image.launch([...entrypoint, ...command], { NITROSTATE_LISTEN: `127.0.0.1:${port}` })
    const server = new RunningProcess(launch, join(image.directory, 'docker.log'))
    await server.until('it is ready', async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).ok)
    return server
  }

  await report.check('the user is 10001, and can write nowhere in the image', async () => {
    expect(uid === 10_001, `the user is ${uid}`)
    const writable = await output(image.launch(['find', image.root, '-writable', '-not', '-type', 'l']))
    expect(writable === '', writable)
  })
  await report.check('a server stops with 0 at SIGTERM, and the next one has its keys from the volume', async () => {
    const first = await start()
    await image.ok(`put mode blue --data-dir ${volume}`)
    expect((await first.stop()).code === 0, first.log)
    const second = await start()
    const value = await image.ok(`get mode --data-dir ${volume}`)
    await second.stop()
    expect(value === 'blue', value)
  })
  await report.check('it has what company logins and draws need, and no tools of development', async () => {
    const cwd = join(image.root, 'usr/local/lib/nitrostate')
    const loads = async (name: string): Promise<boolean> =>
      (await runToExit({ ...image.launch(['node', '-e', `require.resolve('${name}')`]), cwd })).code === 0
    expect((await loads('jose')) && !(await loads('vitest')), 'jose is missing, or vitest is there')
    expect(await loads('@noble/curves/bls12-381.js'), '@noble/curves is missing')
  })
  await report.check('layout.sh refuses a folder without a build, and a root that is not empty', async () => {
    const cases = [
      [volume, join(volume, 'new'), 'holds no build'],
      [root, volume, 'is not empty'],
    ] as const
    for (const [from, to, why] of cases) {
      const { code, err } = await runToExit({ words: ['sh', deployFile('docker/layout.sh'), from, to] })
      expect(code === 2 && err.includes(why), `exit code ${code}: ${err}`)
    }
  })
}
