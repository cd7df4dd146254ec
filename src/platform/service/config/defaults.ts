/** Values that are written down in the program. */
import { checkObject } from '../../../../base/index.ts'
import { over } from './merge.ts'
import type { ConfigSource } from './source.ts'

/** Values that count where no later source has others: `defaults({ db: { poolSize: 10 } })`. */
export function defaults(values: object): ConfigSource {
  checkObject(values, 'what defaults is given', '{ port: 8080 }')
  return {
    follow(take) {
      take((below) => over(below, values))
      return Promise.resolve()
    },
  }
}
