/** Chooses an adapter by an option of `createApp` or its variable. Nothing is loaded until the adapter is made. */
import { NitroError, nearestName, quoted } from '../../../../base/index.ts'
import { wrongOption } from '../../../messages/codec.ts'
import type { Environment } from '../host.ts'
import { parseAdapterAddress, wrongAddress } from './address.ts'
import type { AdapterAddress, AdapterContext, AdapterFactory } from './api.ts'
import { importPackage } from './packages.ts'

/** One of our own adapters. */
export interface Scheme<Adapter> {
  /** The parameters that its addresses may have. */
  readonly parameters: readonly string[]
  /** Imports the adapter's code. */
  load(): Promise<AdapterFactory<Adapter>>
}

/** An option of `createApp` that takes adapters. */
export interface AdapterKind<Adapter> {
  /** The option's name. It is also the name under which a package exports its factory. */
  readonly option: string
  /** A method that every adapter of this kind has. */
  readonly method: keyof Adapter & string
  /** Completes "it must be an address, or ...". */
  readonly objects: string
  readonly schemes: Readonly<Record<string, Scheme<Adapter>>>
}

/** An object that the user owns, or an address from which the app makes an adapter of its own. */
export type Choice<Adapter> =
  | { readonly given: Adapter }
  | { readonly address: AdapterAddress; make(context: AdapterContext): Promise<Adapter> }

/** The parameter that names somebody else's adapter. */
const packageParameter = 'adapter'

/** Returns undefined if neither the option nor its variable is set. Throws `InvalidArgument`. */
export function chooseAdapter<Adapter>(
  kind: AdapterKind<Adapter>,
  given: Adapter | string | undefined,
  environment: Environment,
): Choice<Adapter> | undefined {
  if (typeof given === 'string') return byAddress(kind, given.trim(), `the option ${kind.option}`)
  if (isAdapter(kind, given)) return { given }
  if (given !== undefined) throw wrongOption(kind.option, given, `an address, or ${kind.objects}`)
  const variable = `NITROSTATE_APP_${kind.option.toUpperCase()}`
  const text = environment[variable]?.trim() ?? ''
  return text === '' ? undefined : byAddress(kind, text, variable)
}

function isAdapter<Adapter>({ method }: AdapterKind<Adapter>, value: unknown): value is Adapter {
  return typeof (Object(value) as Record<string, unknown>)[method] === 'function'
}

function byAddress<Adapter>(kind: AdapterKind<Adapter>, text: string, setting: string): Choice<Adapter> {
  const address = parseAdapterAddress(text, setting, Object.keys(kind.schemes))
  const name = address.parameters.get(packageParameter)
  if (name !== undefined) return fromPackage(kind, address, name)
  const scheme = Object.hasOwn(kind.schemes, address.scheme) ? kind.schemes[address.scheme] : undefined
  if (scheme === undefined) {
    const others = `Another adapter is named by ?${packageParameter}=PACKAGE`
    throw wrongAddress(address, `${unknown('scheme', address.scheme, Object.keys(kind.schemes))}. ${others}`)
  }
  const stray = [...address.parameters.keys()].find((one) => !scheme.parameters.includes(one))
  if (stray !== undefined) throw wrongAddress(address, unknown('parameter', stray, scheme.parameters))
  return { address, make: async (context) => (await scheme.load())(address, context) }
}

function unknown(what: string, name: string, known: readonly string[]): string {
  const nearest = nearestName(name, known)
  const hint = nearest === undefined ? '' : ` (did you mean ${nearest}?)`
  return `the ${what} ${quoted(name)} is unknown${hint}; known are ${known.join(', ') || 'none'}`
}

function fromPackage<Adapter>(kind: AdapterKind<Adapter>, whole: AdapterAddress, name: string): Choice<Adapter> {
  // `import` would also take a URL, such as one with the code in it.
  if (name === '' || name.includes(':'))
    throw wrongAddress(whole, `${packageParameter} must be the name of a package, or a path such as ./adapter.js`)
  const parameters = new Map([...whole.parameters].filter(([one]) => one !== packageParameter))
  const address = { ...whole, parameters }
  const unfit = (problem: string): NitroError =>
    new NitroError('InvalidArgument', `${quoted(name)}, which ${address.setting} names, ${problem}`)
  const make = async (context: AdapterContext): Promise<Adapter> => {
    const exported = await importPackage<Record<string, unknown>>(name, address.setting)
    // Node does not find every export of a CommonJS module.
    const factory = exported[kind.option] ?? (Object(exported['default']) as Record<string, unknown>)[kind.option]
    if (typeof factory !== 'function') throw unfit(`must export a function ${kind.option}(address, context)`)
    const adapter = await (factory as AdapterFactory<unknown>)(address, context)
    if (isAdapter(kind, adapter)) return adapter
    throw unfit(`made an adapter without the method ${kind.method}`)
  }
  return { address, make }
}
