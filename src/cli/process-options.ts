/** The logging and shutdown options of the runner and gateway commands, worded like those of `nitrostate server`. */
import { Option } from 'commander'
import { oneOf } from './arguments.ts'

export const logLevels = ['debug', 'info', 'warn', 'error', 'silent'] as const

export function processOptions(): Option[] {
  const format = new Option('--log-format <format>', 'auto is pretty on a terminal, else json')
  return [
    oneOf(new Option('--log-level <level>', 'what is logged'), logLevels).default('info'),
    oneOf(format, ['json', 'pretty', 'auto']).default('auto'),
    new Option('--exit-with-parent', 'stop when standard input closes'),
  ]
}
