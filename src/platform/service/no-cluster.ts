/** The refusal of an app without a cluster to store anything, since the data would end with its process. */
import { NitroError } from '../../../base/index.ts'

/** `adapterOption` is the option of `createApp` that can take the place of a cluster for this call. */
export function noCluster(call: string, adapterOption?: 'records' | 'streams'): NitroError {
  const adapter = adapterOption === undefined ? '' : `, or an adapter as the option ${adapterOption}`
  return new NitroError(
    'InvalidArgument',
    `${call} needs a cluster, and this app has none: give createApp a node, a client or addresses as the option cluster${adapter}. ` +
      'For tests and first examples, "cluster: await openNode()" keeps the data in memory',
  )
}
