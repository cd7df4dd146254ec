/**
 * Prints the help of many commands of one package in one process, because starting a process for each takes minutes in all.
 *
 * `node helps.mjs MAIN LINE...`: MAIN is the executable or its source, and each LINE is a command line. A zero byte follows each help.
 */
import { extname } from 'node:path'
import { pathToFileURL } from 'node:url'

const [main, ...lines] = process.argv.slice(2)
const { runCli } = await import(new URL(`program${extname(main)}`, pathToFileURL(main)).href)
const { runInProcess, systemContext } = await import(
  new URL(`system-context${extname(main)}`, pathToFileURL(main)).href
)
// The releases up to 0.3.0 have no `runInProcess`.
const run = runInProcess ?? ((args) => runCli(args, systemContext(main)))
for (const line of lines) {
  await run(line.split(' '), main)
  process.stdout.write('\0')
}
