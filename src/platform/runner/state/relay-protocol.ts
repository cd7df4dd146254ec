/**
 * The protocol of the runner's `relay` endpoint, through which other hosts reach a program that listens on loopback.
 * One streaming call is one TCP connection. A first, empty response signals that the program has accepted. After it,
 * the inputs and responses carry the bytes of the two directions.
 */
import type { InstanceId } from './model.ts'

/** The call header that selects the instance. Callers cannot specify an address. */
export const relayedHeader = 'nitro-instance'

export const relayedName = ({ namespace, name, instance }: Omit<InstanceId, 'host'>): string =>
  `${namespace}/${name}/${instance}`

/** The inverse of {@link relayedName}; undefined for other texts. */
export function relayedPlace(text: string): Omit<InstanceId, 'host'> | undefined {
  const [, namespace = '', name = '', instance] = /^([^/]+)\/([^/]+)\/([1-9]\d{0,8})$/.exec(text) ?? []
  return instance === undefined ? undefined : { namespace, name, instance: Number(instance) }
}
