/**
 * How other hosts reach a program that listens on loopback: by the endpoint `relay` of its runner. One call is one connection. Its many
 * inputs and answers are the bytes of both directions, after a first, empty answer that says that the program has accepted.
 */
import type { InstancePlace } from './model.ts'

/** The header of the call that names the instance. Callers can name no address. */
export const relayedHeader = 'nitro-instance'

export const relayedName = ({ namespace, name, instance }: Omit<InstancePlace, 'host'>): string =>
  `${namespace}/${name}/${instance}`

/** The inverse of {@link relayedName}; undefined for other texts. */
export function relayedPlace(text: string): Omit<InstancePlace, 'host'> | undefined {
  const [, namespace = '', name = '', instance] = /^([^/]+)\/([^/]+)\/([1-9]\d{0,8})$/.exec(text) ?? []
  return instance === undefined ? undefined : { namespace, name, instance: Number(instance) }
}
