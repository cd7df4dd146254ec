import { expect, test } from 'vitest'
import { effectOf } from '../../src/cli/command-effect.ts'
import { commonOptions } from '../../src/cli/help.ts'
import { actions } from './command-tree.ts'

test('every command declares whether it changes something', () => {
  const undeclared = [...actions].filter(([, command]) => effectOf(command) === undefined).map(([path]) => path)
  expect(undeclared, 'make these with declareCommand').toEqual([])
})

test('exactly the commands that do not log in through the shared options are standalone', () => {
  const wrong = [...actions].filter(([, command]) => {
    const logsIn = command.options.some((one) => one.long === '--identity' && one.helpGroupHeading === commonOptions)
    return logsIn === (effectOf(command) === 'standalone')
  })
  expect(wrong.map(([path]) => path)).toEqual([])
})
