/** The CLI options that select a range of keys: a prefix, or `--start` and `--end`. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { NitroError, withoutUndefined } from '../../../base/index.ts'
import type { KeyRange } from '../../api/index.ts'

/** Values of the options. */
export interface KeyRangeOptions {
  readonly start?: string
  readonly end?: string
}

/** Adds `--start` and `--end`. */
export function addKeyRange(command: Command): Command {
  return command
    .addOption(
      new Option('--start <key>', 'first key of a range; without --end, to the last key there is').argParser(notEmpty),
    )
    .addOption(new Option('--end <key>', 'end of the range, which does not include this key').argParser(notEmpty))
}

/** The requested range; undefined if neither prefix, start nor end is given. Throws `InvalidArgument`. */
export function keyRange(prefix: string | undefined, { start, end }: KeyRangeOptions): KeyRange | undefined {
  if (prefix !== undefined && (start !== undefined || end !== undefined)) {
    throw new NitroError('InvalidArgument', 'give either a prefix, or --start and --end')
  }
  if (prefix !== undefined) return prefix === '' ? {} : { prefix }
  if (start === undefined && end === undefined) return undefined
  return withoutUndefined({ start, end })
}

function notEmpty(value: string): string {
  if (value === '') throw new InvalidArgumentError('Expected a key.')
  return value
}
