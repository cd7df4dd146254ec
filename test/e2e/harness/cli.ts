/** Runs the built `nitrostate` command as a child process for end-to-end tests. */
import { mainPath } from './run.ts'
import { TestProcess } from './test-process.ts'

/** The exit code and output of a command. */
export interface CliRun {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

/** Runs `nitrostate ARGS`, of this build or of another, and resolves when it exits. It is killed after two minutes. */
export async function nitrostate(
  args: readonly string[],
  input = '',
  main = mainPath,
  environment: Readonly<Record<string, string>> = {},
): Promise<CliRun> {
  const options = { environment: { ...process.env, ...environment }, timeoutMs: 120_000 }
  const child = new TestProcess(process.execPath, [main, ...args], options)
  child.input(input)
  const { code, signal } = await child.ended
  if (code === null && signal === null) throw new Error(child.err)
  return { code, out: child.out, err: child.err }
}
