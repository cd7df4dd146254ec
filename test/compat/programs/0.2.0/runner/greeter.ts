/** An app that tells what it was started with. Its releases differ in the file `edition.txt` and in their variables. */
import { readFileSync } from 'node:fs'
import { createApp } from 'nitrostate/service'

const edition = readFileSync('edition.txt', 'utf8')
console.error(`the ${edition} edition starts`)

await createApp()
  .handle({
    describe: () => [edition, process.env['LEVEL'], process.env['PASSWORD']].join(', '),
    folder: () => process.cwd(),
    library: () => import.meta.resolve('nitrostate/service'),
    log: (line: string) => console.log(line),
  })
  .run()
