import { execFileSync } from 'node:child_process'
import { buildSync } from 'esbuild'
import { expect, test } from 'vitest'
import { root } from '../sources.ts'

test('a process that reads a certificate before it has loaded TLS can still use TLS', () => {
  const contents = `import { nodeCertificates } from './src/identity/certificates.ts'
    nodeCertificates.read((await nodeCertificates.found(0, 1000)).certificate)
    process.stdout.write(typeof (await import('node:tls')).createSecureContext)`
  const { outputFiles } = buildSync({
    stdin: { contents, resolveDir: root },
    bundle: true,
    packages: 'external',
    format: 'esm',
    write: false,
  })

  const printed = execFileSync(process.execPath, ['--input-type=module'], { cwd: root, input: outputFiles[0].text })

  expect(String(printed)).toBe('function')
})
