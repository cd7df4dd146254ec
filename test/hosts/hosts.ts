/** Runs an entry point of `entries/` on each JavaScript runtime (host), and collects its result. */
import { spawn, spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { build } from 'esbuild'
import { atExit, expect, freePorts, root, until } from '../e2e/harness/index.ts'
import { open } from '../e2e/pages/browser.ts'
import { installed } from './install.ts'
import type { Modules, Proof } from './proof.ts'

/** A program with the arguments that come before a script. */
export type Runtime = readonly [program: string, ...args: string[]]

/** Neither runtime may use the network or install missing packages. */
export const runtimes = {
  deno: (): Runtime => [
    installed('deno'),
    ...['run', '--no-lock', '--no-remote', '--cached-only', '--node-modules-dir=manual', '--no-prompt'],
    ...['--allow-read', '--allow-write', '--allow-env', '--allow-sys', '--allow-ffi'],
  ],
  bun: (): Runtime => [installed('bun'), '--no-install'],
}

/** A user's project that has the built package. */
export class Project {
  private readonly directory: string
  private readonly modules: Modules

  constructor(directory: string, modules: Modules) {
    this.directory = directory
    this.modules = modules
    mkdirSync(join(directory, 'node_modules'))
    symlinkSync(root, join(directory, 'node_modules/nitrostate'))
    const manifest = { type: 'module', dependencies: { nitrostate: '*' } }
    writeFileSync(join(directory, 'package.json'), JSON.stringify(manifest))
  }

  /** Runs a script and returns its output. The runtime itself loads the package. */
  async run([program, ...flags]: Runtime, entry: 'script' | 'node', ...args: string[]): Promise<string> {
    const { directory: cwd } = this
    writeFileSync(join(cwd, `${entry}.js`), await this.bundled(entry, 'node'))
    const env = {
      ...process.env,
      DENO_NO_UPDATE_CHECK: '1',
      DENO_DIR: join(cwd, 'deno-cache'),
      DO_NOT_TRACK: '1',
      BUN_ENABLE_CRASH_REPORTING: '0',
      BUN_RUNTIME_TRANSPILER_CACHE_PATH: '0',
    }
    const ran = spawnSync(program, [...flags, `${entry}.js`, ...args], { cwd, env, encoding: 'utf8', timeout: 60_000 })
    expect(ran.status === 0, `${program}: ${ran.error?.message ?? ran.signal ?? ran.status}\n${ran.stderr ?? ''}`)
    return ran.stdout
  }

  /** Runs the check in a page with this content security policy for scripts. */
  async inChromium(policy: string): Promise<Proof> {
    const script = await this.bundled('page', 'browser')
    let found: string | undefined
    const server = createServer((request, response) => {
      if (request.url === '/result') return void text(request).then((body) => response.end((found = body)))
      const isScript = request.url === '/page.js'
      response.setHeader('content-security-policy', `script-src ${policy}`)
      response.setHeader('content-type', isScript ? 'text/javascript' : 'text/html')
      response.end(
        isScript ? script : '<!doctype html><title>proof</title><script type="module" src="/page.js"></script>',
      )
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const end = open(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, this.directory)
    try {
      return JSON.parse(await until('the page to answer', () => found, { timeoutMs: 60_000 })) as Proof
    } finally {
      end()
      server.close()
      server.closeAllConnections()
    }
  }

  async inWorkerd(): Promise<Proof> {
    const { directory: cwd } = this
    const address = `127.0.0.1:${(await freePorts(1)).join()}`
    writeFileSync(join(cwd, 'worker.js'), await this.bundled('worker', 'browser'))
    writeFileSync(join(cwd, 'workerd.capnp'), workerdConfig(address))
    const server = spawn(installed('workerd'), ['serve', 'workerd.capnp'], { cwd, stdio: ['ignore', 'ignore', 'pipe'] })
    let said = ''
    server.stderr.on('data', (bytes: Buffer) => (said += bytes.toString()))
    server.once('error', (error) => (said += error.message))
    const end = atExit(() => server.kill('SIGKILL'))
    try {
      const response = await until('workerd to answer', () => fetch(`http://${address}/`), { why: () => said })
      expect(response.ok, () => `workerd answered ${response.status}\n${said}`)
      return (await response.json()) as Proof
    } finally {
      end()
    }
  }

  private async bundled(entry: string, platform: 'node' | 'browser'): Promise<string> {
    const { outputFiles } = await build({
      entryPoints: [join(root, 'test/hosts/entries', `${entry}.ts`)],
      bundle: true,
      write: false,
      format: 'esm',
      target: 'es2022',
      tsconfigRaw: {},
      logLevel: 'silent',
      platform,
      packages: platform === 'node' ? 'external' : 'bundle',
      define: { MODULES: JSON.stringify(this.modules) },
    })
    return outputFiles.map((file) => file.text).join('')
  }
}

/** Configures one worker without Node's modules and without outbound network access. */
function workerdConfig(address: string): string {
  return `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "proof", worker = (
      modules = [(name = "worker.js", esModule = embed "worker.js")],
      compatibilityDate = "2025-01-01",
    )),
    (name = "internet", network = (allow = [])),
  ],
  sockets = [(name = "http", address = "${address}", http = (), service = (name = "proof", entrypoint = "proving"))],
);
`
}
