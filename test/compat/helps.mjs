/**
 * Prints the help of many commands of one package in one process, because starting a process for each takes minutes in all.
 *
 * `node helps.mjs MAIN URL LINE...`: MAIN is the executable, URL is the module with the code of `src/cli/system-context.ts`, and each LINE is a
 * command line. A zero byte follows each help.
 */
const [main, url, ...lines] = process.argv.slice(2)
const { runInProcess } = await import(url)
for (const line of lines) {
  await runInProcess(line.split(' '), main)
  process.stdout.write('\0')
}
