/** Settings with their versions and secrets, and a configuration that is made of them and of other sources. */
import { defaults, env, stored } from 'nitrostate/service'
import { show } from './subject.ts'
import type { Subject } from './subject.ts'

process.env['COMPAT_SHOP_REGION'] = 'north'

export const settings: Subject = {
  async write(app) {
    const own = app.settings()
    await own.set('db', { poolSize: 20, hosts: ['a', 'b'], obsolete: true })
    await own.set('db.password', 'the former password', { secret: true })
    await own.set('db.password', 'the present password', { secret: true })
    await own.set('signing', { key: Uint8Array.of(1, 2, 3) }, { secret: true })
    await own.delete('db.obsolete')
    await app.settings('shared').set('banner', 'Grüezi')
    await (await app.state()).store.put('shop/config/db/url', 'postgres://db')
  },

  async read(app) {
    const versions = await app.settings().versions()
    show('settings', [await app.settings().get(), await app.settings('shared').get('banner')])
    show(
      'versions',
      versions.map(({ version, paths }) => [version, ...paths]),
    )
    show('~ time of the first version', versions.at(-1)?.atMs)
    const sources = [
      defaults({ db: { poolSize: 1, retries: 3 } }),
      stored('shop/config/'),
      app.settings(),
      env('COMPAT_SHOP_'),
    ]
    const config = await app.config({ sources })
    show('configuration', config.value)
    await config.close()
  },

  async extend(app) {
    show('a rollback to the former secret makes version', (await app.settings().rollback(2)).version)
    await app.settings().set('token', 'a later secret', { secret: true })
  },
}
