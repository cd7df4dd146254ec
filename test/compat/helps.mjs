/**
 * Prints the help of many commands of one package in one process, because starting a process for each takes minutes in all.
 *
 * `node helps.mjs MAIN URL LINE...`: MAIN is the executable, URL is the module with the code of `src/cli/system-context.ts`, and each LINE is a
 * command line. A zero byte follows each help.
 */
const [main, url, ...lines] = process.argv.slice(2)
const { runInProcess, systemContext } = await import(url)
for (const line of lines) {
  await (runInProcess ?? runOlder)(line.split(' '), main)
  process.stdout.write('\0')
}

/** The releases up to 0.3.0 have no `runInProcess`. */
async function runOlder(args) {
  const { runCli } = await import(new URL('program.js', url).href)
  await runCli(args, systemContext(main))
}
