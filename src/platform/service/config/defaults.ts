/** The `defaults` configuration source: constant values given in code. */
import { checkObject } from '../../../../base/index.ts'
import { deepMerge } from './merge.ts'
import type { ConfigSource } from './source.ts'

/** A source of constant values, which later sources can override: `defaults({ db: { poolSize: 10 } })`. */
export function defaults(values: object): ConfigSource {
  checkObject(values, 'what defaults is given', '{ port: 8080 }')
  return {
    follow(take) {
      take((below) => deepMerge(below, values))
      return Promise.resolve()
    },
  }
}
