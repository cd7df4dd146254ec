/** Services that the dashboard's tests run. They need no package, so nothing is installed. */

/** Would open a dialog if it ever became markup. */
export const markup = '<img src=x onerror=alert(1)>'

const manifest = (name: string): string => JSON.stringify({ name, type: 'module', main: 'main.js' })

/** Like the template's service, with a hand-written schema. `GREETING` distinguishes its releases. */
export const helloworld = {
  'package.json': manifest('helloworld'),
  'main.js': `
    import { createApp, service } from 'nitrostate/service'
    const json = { type: 'object', required: ['name'], properties: {
      name: { type: 'string', description: 'who is greeted' }, times: { type: 'integer' } } }
    const validate = (value) => (value.name ? { value } : { issues: [{ message: 'is empty', path: ['name'] }] })
    const input = { '~standard': { version: 1, vendor: 'hand', validate, jsonSchema: { input: () => json, output: () => json } } }
    const contract = service('helloworld', { call: { doc: 'Greets somebody.', input, reads: true }, forget: {} })
    await createApp().handle(contract, {
      call({ name, times = 1 }) {
        console.log('greeted ' + name)
        return { msg: (process.env.GREETING ?? 'Hello') + (' ' + name).repeat(times) }
      },
      forget: () => ({}),
    }).run()`,
}

/** A worker that runs until the file `BROKEN` exists, and from then on exits at each start. */
export const mailer = {
  'package.json': manifest('mailer'),
  'main.js': `
    import { existsSync } from 'node:fs'
    const look = () => {
      if (!existsSync(process.env.BROKEN)) return setTimeout(look, 20)
      console.error(${JSON.stringify(`no mail server ${markup}`)})
      process.exit(1)
    }
    look()`,
}
