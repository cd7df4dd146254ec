/**
 * Validates service and endpoint names, and converts them to the canonical form in which they are compared and stored.
 */
import { NitroError } from '../../../../base/index.ts'

export { serviceName } from '../../../messages/codec.ts'

const word = /^[a-z][a-z0-9]{0,62}$/

/**
 * Returns the canonical endpoint name: `group.method`, or `method` if the group is the service itself. Case, dashes and
 * underscores are ignored. Throws `InvalidArgument`.
 */
export function endpointName(service: string, typed: unknown): string {
  const parts = String(typed)
    .split('.')
    .map((part) => part.toLowerCase().replaceAll(/[-_]/g, ''))
  if (parts.length > 2 || !parts.every((part) => word.test(part))) {
    const message = `"${String(typed)}" is no name of an endpoint: it is a method, or a group and a method, as in hello or greeter.hello`
    throw new NitroError('InvalidArgument', message)
  }
  const [first = '', second] = parts
  if (second === undefined) return first
  return first === service.replaceAll('-', '') ? second : `${first}.${second}`
}
