/**
 * Installs Deno, Bun and workerd from their official npm packages on first use. They are too large to be dependencies.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, root } from '../e2e/harness/index.ts'

const { arch, platform } = process
const isArm = arch === 'arm64'

/**
 * The version and the path of the executable. Install scripts are not run: they would only copy it, or fetch it from
 * elsewhere.
 */
const packages = {
  deno: ['2.9.6', `@deno/${platform}-${arch}${platform === 'linux' ? '-glibc' : ''}/deno`],
  bun: ['1.5.0', `@oven/bun-${platform}-${isArm ? 'aarch64' : arch}/bin/bun`],
  workerd: ['1.20261211.1', `@cloudflare/workerd-${platform}-${isArm ? arch : '64'}/bin/workerd`],
} as const

export function nameOf(host: keyof typeof packages): string {
  return `${host} ${packages[host][0]}`
}

/** The path of a host's program. */
export function installed(host: keyof typeof packages): string {
  const [version, file] = packages[host]
  const wanted = `${host}@${version}`
  const prefix = join(root, 'node_modules/.cache/nitrostate-hosts', wanted)
  const program = join(prefix, 'node_modules', file)
  if (existsSync(program)) return program
  mkdirSync(prefix, { recursive: true })
  const args = ['install', '--prefix', prefix, '--ignore-scripts', '--no-package-lock', '--no-audit', wanted]
  const { error, status, stderr } = spawnSync('npm', args, { cwd: prefix, encoding: 'utf8', timeout: 300_000 })
  const advice = `--without ${host} leaves it out`
  expect(status === 0, `${wanted} could not be installed; ${advice}\n${error?.message ?? stderr}`)
  expect(existsSync(program), `${wanted} has no ${file}; ${advice}`)
  return program
}
