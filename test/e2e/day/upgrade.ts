/**
 * A chapter of the `day` scenario: follows the manual to upgrade three servers from the previous release to this build.
 */
import { until } from '../harness/index.ts'
import type { Day } from './day.ts'
import type { Line } from './manual.ts'
import { reworded, type Command } from './terminal.ts'

const names = ['n1', 'n2', 'n3']

export async function upgrade(day: Day): Promise<void> {
  const running = day.read('docs/operating/running.md#One machine')
  const steps = day.read('docs/operating/upgrading.md#Upgrading')
  const endpoints = names.map((_, at) => day.places.here(`127.0.0.1:740${at + 1}`))
  const terminal = day.machine('veteran', { PATH: day.path('earlier'), NITROSTATE_ENDPOINTS: endpoints.join(',') })
  const lineOf = (name: string): Line =>
    reworded(running.line(' server '), '--name n1 --data-dir data/n1', `--name ${name} --data-dir data/${name}`)
  const isReady = (at: number): Promise<boolean> =>
    until(`${names[at]} is ready`, async () => (await fetch(`http://${endpoints[at]}/readyz`)).ok, { everyMs: 50 })
  const get = { ...running.line(' get '), shown: 'hello' }
  const servers: Command[] = []
  const restartAll = async (): Promise<void> => {
    for (const [at, name] of names.entries()) {
      await servers[at]?.stop('SIGTERM')
      servers[at] = terminal.start(lineOf(name))
      await isReady(at)
    }
    await terminal.type(get)
  }

  await day.step('three servers of the earlier release', async () => {
    servers.push(...names.map((name) => terminal.start(lineOf(name))))
    await Promise.all(names.map((_, at) => isReady(at)))
    await terminal.type(running.line(' put '))
  })
  await day.step('they are upgraded, one after the other', async () => {
    const status = steps.line('nitrostate status')
    await terminal.type(steps.line('snapshot save'))
    terminal.environment['PATH'] = day.path('global')
    await restartAll()
    await terminal.repeat(status, (printed) => printed.includes(steps.line('rolled back until').text))
    await terminal.type(steps.line('finish-upgrade'))
    await terminal.repeat(status, (printed) => !printed.includes('flag'))
    await terminal.type(day.read('docs/coding/documents.md#On the command line').line('doc list'))
  })
}
