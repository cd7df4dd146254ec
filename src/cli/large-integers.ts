/** Declares `--large-integers`, for the commands that turn JSON into values. */
import { Option } from 'commander'

export function largeIntegersOption(): Option {
  const description = 'what integers beyond 2^53 in JSON become (env: NITROSTATE_LARGE_INTEGERS, default: bigint)'
  return new Option('--large-integers <how>', description).choices(['bigint', 'round'])
}
