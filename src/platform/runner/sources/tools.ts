/**
 * Runs git and package managers for deployments: without a shell, with a minimal environment, and in a process group that
 * is killed as a whole.
 */
import { spawn } from 'node:child_process'
import { delimiter, dirname } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { NitroError } from '../../../../base/index.ts'

export interface ToolOptions {
  readonly directory: string
  readonly signal?: AbortSignal | undefined
  /** Additional environment variables. */
  readonly variables?: Readonly<Record<string, string>> | undefined
  /** Texts that are masked in the output. */
  readonly secrets?: readonly string[] | undefined
  /** Gets each line of output. */
  readonly say?: ((line: string) => void) | undefined
}

const timeMsMax = 600_000
const linesKept = 20
const lineLengthMax = 500
/** How long to keep reading after the tool exits. Processes that it left behind can keep the pipes open. */
const afterEndMs = 1_000

/**
 * The variables that the tools need to reach registries and repositories. Package scripts see these, and no cluster
 * credentials.
 */
const passed = new RegExp(
  `^(?:${[
    'HOME|USER|LOGNAME|TMPDIR|LANG|XDG_\\w+_HOME|(?:HTTPS?|ALL|NO)_PROXY|SSL_CERT_(?:FILE|DIR)|NODE_EXTRA_CA_CERTS',
    'SSH_AUTH_SOCK|GIT_(?:SSH|SSH_COMMAND|ASKPASS|SSL_CAINFO|CONFIG_GLOBAL)',
    'NPM_TOKEN|NPM_CONFIG_(?:REGISTRY|CACHE|USERCONFIG|CAFILE|PROXY|HTTPS_PROXY|NOPROXY|OFFLINE|IGNORE_SCRIPTS)',
    'PNPM_HOME|(?:PNPM_CONFIG|YARN|COREPACK)_\\w+',
  ].join('|')})$`,
  'i',
)

/** PATH with this very Node first, so that addons are built for the Node that loads them. */
export function searchPath(...first: readonly string[]): string {
  return [...first, dirname(process.execPath), process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin'].join(delimiter)
}

function environment(): NodeJS.ProcessEnv {
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => passed.test(name))),
    PATH: searchPath(),
    CI: '1',
    NO_COLOR: '1',
    // Other protocols of git run commands.
    GIT_TERMINAL_PROMPT: '0',
    GIT_ALLOW_PROTOCOL: 'https:http:ssh:git:file',
    npm_config_audit: 'false',
    npm_config_fund: 'false',
    npm_config_update_notifier: 'false',
    // By default, npm silently retries an unreachable registry for more than a minute.
    npm_config_fetch_retry_mintimeout: '1000',
    npm_config_fetch_retry_maxtimeout: '5000',
  }
}

/** Resolves with the last line of standard output. Throws `BuildFailed` with the last lines in `details.lines`, or the signal's reason. */
export async function runTool(
  tool: 'git' | 'npm' | 'pnpm' | 'yarn',
  args: readonly string[],
  options: ToolOptions,
): Promise<string> {
  const { directory, signal, say, secrets = [] } = options
  signal?.throwIfAborted()
  const child = spawn(tool, args, {
    cwd: directory,
    env: { ...environment(), ...options.variables },
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const lines: string[] = []
  let answer = ''
  let why = ''
  for (const stream of [child.stdout, child.stderr]) {
    eachLine(stream, secrets, (line) => {
      if (stream === child.stdout) answer = line
      if (lines.push(line) > linesKept) lines.shift()
      say?.(line)
    })
  }
  const end = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
    } catch {
      // The group has already exited.
    }
  }
  let timer = setTimeout(() => {
    why = `did not end within ${timeMsMax / 60_000} minutes`
    end()
  }, timeMsMax)
  signal?.addEventListener('abort', end)
  child.once('error', (error: NodeJS.ErrnoException) => {
    why = error.code === 'ENOENT' ? `can't run: ${tool} is not installed` : `can't run: ${error.message}`
  })
  child.once('exit', (code, ended) => {
    if (code !== 0) why ||= `ended with ${ended ?? `exit code ${code}`}`
    end()
    clearTimeout(timer)
    timer = setTimeout(() => [child.stdout, child.stderr].forEach((stream) => stream.destroy()), afterEndMs)
  })
  await new Promise((resolve) => child.once('close', resolve))
  clearTimeout(timer)
  signal?.removeEventListener('abort', end)
  signal?.throwIfAborted()
  if (why === '') return answer
  const name = args.slice(0, args[0] === 'run' ? 2 : 1).join(' ')
  throw new NitroError('BuildFailed', `${tool} ${name} ${why}`, { details: { lines } })
}

/** Lines are cut, so that output without line ends takes no memory. */
function eachLine(stream: NodeJS.ReadableStream, secrets: readonly string[], take: (line: string) => void): void {
  const masked = secrets.flatMap((secret) => secret.split(/[\n\r]/)).filter(Boolean)
  // A secret that begins before the cut must be whole to be found.
  const keptLength = lineLengthMax + Math.max(0, ...masked.map(({ length }) => length))
  let begun = ''
  const tell = (line: string): void => {
    const safe = masked.reduce((text, secret) => text.replaceAll(secret, '*'.repeat(secret.length)), line)
    const plain = stripVTControlCharacters(safe.slice(0, lineLengthMax)).trimEnd()
    if (plain !== '') take(plain)
  }
  stream.setEncoding('utf8')
  stream.on('data', (text: string) => {
    const lines = (begun + text).split(/[\n\r]/)
    begun = (lines.pop() ?? '').slice(0, keptLength)
    lines.forEach(tell)
  })
  stream.on('end', () => tell(begun))
}
