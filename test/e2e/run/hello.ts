/** Tests the way from an empty folder to a first answered call, using the commands that `nitrostate dev` prints. */
import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { reactions } from '../../../bench/budgets/limits.ts'
import { expect, recordFigure, until, type Cluster, type Report } from '../harness/index.ts'
import { answers, startDev, startedIn, takenPort, whoAmI } from './sidecars.ts'
import { completed, shells } from './shells.ts'
import { withFixture, signal, type RunnerFixture } from './fixture.ts'

export async function hello(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section('hello world')
  await withFixture(cluster, directory, 'hello', (fixture) => plain(report, fixture, isShort))
  if (isShort) return
  await withFixture(cluster, directory, 'hello-tls', (fixture) => encrypted(report, fixture))
  await withFixture(cluster, directory, 'hello-without', (fixture) => without(report, fixture))
}

async function plain(report: Report, fixture: RunnerFixture, isShort: boolean): Promise<void> {
  const taken = await takenPort()
  const args = ['--services-port', String(taken.port)]
  const { dev, port } = await startDev(fixture, args)
  const gateway = /Services answer at (\S+)\.\n/.exec(dev.err)?.[1] ?? ''
  const started = (name: string): readonly number[] =>
    startedIn(readFileSync(join(fixture.directory, `data/${name}.log`), 'utf8'))

  await report.check('dev takes another port for the gateway if its own is in use', () => {
    expect(gateway !== '' && !gateway.endsWith(`:${taken.port}`), dev.err)
    return `nodes ${/Ready after ([\d.]+ s)/.exec(dev.err)?.[1]}`
  })

  await report.check('the first three commands that dev prints lead to an answer', async () => {
    const lines = [...dev.err.matchAll(/^ {2}.*?(?:nitrostate|main\.js) (.*)$/gm)]
      .slice(0, 3)
      .map(([, line = '']) => line)
    const beganMs = performance.now()
    let answer = ''
    for (const line of lines) answer = await fixture.ok(line)
    const tookMs = performance.now() - beganMs
    expect(answer === '{ "msg": "Hello Jane" }', `${lines.join('; ')}: ${answer}`)
    return recordFigure(reactions.firstAnswer, tookMs / 1000)
  })

  await report.check('so does its line for curl, and a query', async () => {
    const words = /^ {2}curl (-d .*)$/m.exec(dev.err)?.[1]?.split(' ') ?? []
    const { stdout } = await promisify(execFile)('curl', ['-sS', '--noproxy', '*', ...words])
    expect(stdout === '{"msg":"Hello Jane"}', stdout)
    await answers(`${gateway}/helloworld/Call?name=John`, '{"msg":"Hello John"}')
  })

  if (!isShort) {
    await report.check('services, logs and help know the service', async () => {
      const [list, one, help] = await Promise.all(
        ['services', 'services helloworld', 'helloworld call --help', 'logs helloworld'].map((line) =>
          fixture.ok(line),
        ),
      )
      expect(/^helloworld /m.test(list ?? '') && /m1 +ready/.test(one ?? ''), `${list}\n${one}`)
      expect(/--name <string> +who is greeted \(required\)/.test(help ?? ''), help ?? '')
    })
  }

  for (const shell of Object.keys(shells) as (keyof typeof shells)[]) {
    await report.check(`${shell} completes commands, services, endpoints and their flags`, async () => {
      const endpoints = `--endpoints 127.0.0.1:${port}`
      const wanted = {
        'service stream gr': 'service stream groups',
        'helloworld call --na': 'helloworld call --name',
        ...(isShort
          ? {}
          : {
              [`${endpoints} hellow`]: `${endpoints} helloworld`,
              '-o json helloworld c': '-o json helloworld call',
              'logs h': 'logs helloworld',
              'get a -o v': 'get a -o value',
              'env use l': 'env use local',
            }),
      }
      // A completion lookup returns nothing after one second, which can happen on a busy machine.
      let got: readonly string[] = []
      const look = async (): Promise<boolean> =>
        (got = await completed(fixture, shell, Object.keys(wanted))).join() === Object.values(wanted).join()
      await until('all lines are completed', look, { timeoutMs: 45_000, why: () => got.join('\n') })
    })
  }

  if (!isShort) {
    await report.check('runner and gateway come back after kill -9, the gateway on its port', async () => {
      const [before] = fixture.processes('helloworld')
      for (const name of ['runner', 'gateway']) signal(started(name).at(-1) ?? 0, 'SIGKILL')
      await until('both are started again', () => started('runner').length === 2 && started('gateway').length === 2)
      await answers(`${gateway}/helloworld/call?name=Jo`, '{"msg":"Hello Jo"}')
      expect(
        fixture.processes('helloworld').some(({ pid }) => pid === before?.pid),
        'the service has not lived on',
      )
    })
  }

  await report.check('Ctrl-C ends all of it, also just after the runner was killed', async () => {
    const from = dev.err.length
    signal(started('runner').at(-1) ?? 0, 'SIGKILL')
    await until('dev has seen it', () => /runner \|.*starts again/.test(dev.err.slice(from)), { everyMs: 10 })
    dev.signal('SIGINT')
    expect((await dev.ended).code === 0, dev.tail())
    const left = [...fixture.processes().map(({ pid }) => pid), ...started('runner'), ...started('gateway')].filter(
      (pid) => existsSync(`/proc/${pid}`),
    )
    expect(left.length === 0, `${left.join(', ')} still run`)
  })
  taken.release()
  if (isShort) return

  await report.check('with its directory, the next start runs the service again, until it is removed', async () => {
    const { dev: next } = await startDev(fixture, args, port)
    await answers(`http://127.0.0.1:${taken.port}/helloworld/call?name=Jo`, '{"msg":"Hello Jo"}')
    await fixture.ok('service remove helloworld')
    expect((await fixture.run('helloworld call --name Jane')).code === 3, 'a removed service is not "not found"')
    await fixture.ok(['run', fixture.folder('who', whoAmI)])
    await next.kill()
    await until('after kill -9 of dev nothing runs', () => fixture.processes().length === 0)
  })
}

async function encrypted(report: Report, fixture: RunnerFixture): Promise<void> {
  const { dev } = await startDev(fixture, ['--tls', '--services-port', '0'])
  await report.check('with --tls a service runs, is called as root, and reads a secret', async () => {
    await fixture.ok(['run', fixture.folder('who', whoAmI)])
    expect((await fixture.ok('-o value who call')) === 'root', 'the caller is not root')
    await fixture.ok('service config set who db.password 12345 --secret')
    expect((await fixture.ok('who setting --path db.password')) === '"12345"', 'the service reads another secret')
    expect((await fixture.ok('service config get who')).includes('"(secret)"'), 'the secret is shown')
    expect(!/^(?:runner|gateway) \|/m.test(dev.err), dev.err)
  })
  await dev.stop()
}

async function without(report: Report, fixture: RunnerFixture): Promise<void> {
  await report.check('dev --no-services starts no runner and no gateway', async () => {
    const { dev } = await startDev(fixture, ['--no-services'])
    await dev.stop()
    expect(!dev.err.includes('helloworld') && !existsSync(join(fixture.directory, 'data/runner.log')), dev.err)
  })
}
