import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

test('whoever embeds a plain node loads no code for encryption, issuing certificates, WebAssembly, BFT, curves or services', async () => {
  const program = fileURLToPath(new URL('embedding.ts', import.meta.url))
  const args = ['--import', 'tsx', program]
  const { stdout } = await promisify(execFile)(process.execPath, args, { maxBuffer: 2 ** 24 })
  const loaded = stdout.split('\n')
  expect(loaded.filter((url) => /\/net\/sockets\/ws\.ts|\/src\/node\/trust\/index\.ts/.test(url))).toHaveLength(2)
  const wrong =
    /\/net\/sockets\/(?:tls|handshake-limiter)\.ts|\/src\/identity\/issuing\.ts|\/node_modules\/(?:@peculiar|jose)\//
  expect(loaded.filter((url) => wrong.test(url))).toEqual([])
  expect(loaded.filter((url) => /\/execution\/wasm\/|\/replica\/modules\/(?!member-)/.test(url))).toEqual([])
  expect(loaded.filter((url) => /\/(?:consensus|replica)\/simplex\/|\/@noble\/curves\//.test(url))).toEqual([])
  expect(loaded.filter((url) => /\/src\/platform\//.test(url))).toEqual([])
})
