/** Declares `--large-integers`, which scripts may pass with the value `bigint`. `refuseRounding` checks it. */
import { Option } from 'commander'

export function largeIntegersOption(): Option {
  return new Option(
    '--large-integers <how>',
    'needless, since large integers are never rounded; takes only bigint',
  ).hideHelp()
}
