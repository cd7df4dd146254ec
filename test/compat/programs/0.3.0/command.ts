/** Runs the package's command line. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

/** Resolves with what the command has printed. `line` is split at spaces, and `more` is not. */
export async function command(line: string, ...more: readonly string[]): Promise<string> {
  const main = fileURLToPath(new URL('dist/src/cli/main.js', import.meta.resolve('nitrostate/package.json')))
  const { stdout } = await promisify(execFile)(process.execPath, [main, ...line.split(' '), ...more])
  return stdout.trim()
}
