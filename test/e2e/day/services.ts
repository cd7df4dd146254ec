/**
 * Steps of the `day` scenario that deploy two services from the manual: one transfers money through a stream, and the
 * other watches its settings.
 */
import type { Deployment } from './deployment.ts'
import type { Day } from './day.ts'
import type { Line, Section } from './manual.ts'
import { sourceOf } from './quickstart.ts'
import { reworded } from './terminal.ts'

async function deploy(deployment: Deployment, section: Section): Promise<void> {
  const { admin } = deployment
  deployment.services++
  await admin.type(section.line('nitrostate new'))
  admin.save(sourceOf(admin, section.line('src/main.ts')), section.program('createApp('))
  await admin.type(section.line('nitrostate run'))
}

export function money(day: Day, deployment: Deployment): Promise<void> {
  const { admin, kept } = deployment
  return day.step('a stream moves money between accounts', async () => {
    const section = day.read('docs/coding/streams.md#Streams')
    const [transfer, get] = [section.line('bank transfer'), section.line(' get ')]
    await deploy(deployment, section)
    await admin.type(transfer)
    await admin.repeat(get)

    let transfers = 1
    const balance = (name: string, sign: number): Line => ({
      ...reworded(get, 'bob', name),
      shown: String(sign * transfers * Number(get.shown)),
    })
    // Each check adds a transfer. One that was lost or booked twice would show in the balances.
    kept.push(async () => {
      await admin.type({ ...transfer, shown: `{ "sequence": ${++transfers} }` })
      await admin.repeat(balance('bob', 1))
      await admin.type(balance('ada', -1))
    })
  })
}

export function settings(day: Day, deployment: Deployment): Promise<void> {
  const { admin, kept } = deployment
  return day.step('a setting changes in all instances', async () => {
    const section = day.read('docs/coding/config.md#Configuration')
    const [set, logs] = [section.line('config set'), section.line(' logs ')]
    await deploy(deployment, section)
    await admin.repeat({ ...logs, shown: 'pool of 10\npool of 10' })
    await admin.type(set)
    await admin.repeat(logs)

    const secrets = day.read('docs/coding/running-services.md#Secrets')
    const secret = secrets.line('--secret')
    await admin.type(secret)
    await admin.type(secrets.line('--env'))
    const get = (path: string, shown: string): Line => ({
      text: `nitrostate service config get shop ${path}`,
      from: 'the day',
      shown,
    })
    const [, path = '', value = ''] = /shop (\S+) (\S+)/.exec(secret.text) ?? []
    kept.push(() => admin.type(get(path, value)))

    let size = 20
    deployment.whenWhole.push(async () => {
      await admin.type(get('db.poolSize', String(size)))
      await admin.type(reworded(set, '20', String(++size)))
      const all = reworded(logs, '--tail 1', '--tail 5')
      await admin.repeat(all, (printed) => printed.split('\n').filter((one) => one === `pool of ${size}`).length >= 2)
    })
  })
}
