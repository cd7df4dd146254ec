/** A node does not open on a version of Node that the package does not support. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openNode } from '../../src/node/open.ts'
import { runtimeRefusal } from '../../src/node/runtime.ts'
import { root } from '../sources.ts'

test('the oldest version that is accepted is that of the manifest', () => {
  const { engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const oldest = Number(engines.node.replace('>=', ''))
  expect([oldest - 1, oldest, 100].map((major) => runtimeRefusal(`${major}.0.0`)?.code)).toEqual([
    'InvalidArgument',
    undefined,
    undefined,
  ])
})

test('openNode names both versions', async () => {
  const { node } = process.versions
  onTestFinished(() => void Object.defineProperty(process.versions, 'node', { value: node }))
  Object.defineProperty(process.versions, 'node', { value: '24.1.0' })
  await expect(openNode()).rejects.toThrow('needs Node 26 or later, and this is Node 24.1.0')
})
