/**
 * Prints the help of many commands of one package in one process, because starting a process for each takes minutes in all.
 *
 * `node helps.mjs MAIN LINE...`: MAIN is the executable or its source, and each LINE is a command line. A zero byte follows each help.
 */
import { extname } from 'node:path'
import { pathToFileURL } from 'node:url'

const [main, ...lines] = process.argv.slice(2)
const { runCli } = await import(new URL(`program${extname(main)}`, pathToFileURL(main)).href)
const { systemContext } = await import(new URL(`system-context${extname(main)}`, pathToFileURL(main)).href)
for (const line of lines) {
  await runCli(line.split(' '), systemContext(main))
  process.stdout.write('\0')
}
