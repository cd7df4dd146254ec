/** Neither a node nor the command line starts on a version of Node that the package does not support. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { runtimeRefusal } from '../../base/index.ts'
import { openNode } from '../../src/node/open.ts'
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

test('the command line ends with that message, before it calls anything that an old Node lacks', () => {
  const older = `Object.defineProperty(process.versions, 'node', { value: '20.1.0' })
    delete process.getBuiltinModule('node:module').enableCompileCache`
  const args = ['--import', `data:text/javascript,${encodeURIComponent(older)}`, 'src/cli/main.ts', '--version']
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' })
  expect([status, stderr]).toEqual([1, 'error: NitroState needs Node 26 or later, and this is Node 20.1.0\n'])
})
