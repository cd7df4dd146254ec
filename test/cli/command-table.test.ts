import { expect, test } from 'vitest'
import { commandTable } from '../../src/cli/command-table.ts'
import { root } from './command-tree.ts'

test('each row loads the command of its name, which has no alias that the table would not know', () => {
  const names = Object.values(commandTable).flatMap((commands) => Object.keys(commands))
  expect(root.commands.flatMap((command) => [command.name(), ...command.aliases()])).toEqual(names)
})
