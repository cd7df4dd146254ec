/**
 * Runs one of the long checks of WebAssembly. Each of them explains its options with `--help`.
 *
 *   npm run wasm -- spec|differential|guards [options]
 */
const checks = new Map<string, () => Promise<unknown>>([
  ['spec', () => import('./spec.ts')],
  ['differential', () => import('./differential.ts')],
  ['guards', () => import('./guards.ts')],
])

// The name is taken out of the arguments, so that the check sees only its own options.
const [name = ''] = process.argv.splice(2, 1)
const check = checks.get(name)
if (check === undefined) {
  process.stderr.write(`usage: npm run wasm -- ${[...checks.keys()].join('|')} [options]\n`)
  process.exitCode = name === '--help' ? 0 : 2
} else await check()
