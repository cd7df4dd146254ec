/**
 * Prepares a WebAssembly module for a signed deploy. For an unsigned deploy a member does this, but a member cannot change
 * a signed command, and its word on the module is not trusted. Only the first deploy loads this file, and only in Node.
 */
import { Fields, decodeValue, encodeValue, systemWasm } from '../../../base/index.ts'
import { moduleLimits } from '../../../execution/format/module-codec.ts'
import { checked, hostFailed, started } from '../../../execution/wasm/index.ts'
import type { Sliced } from '../../../execution/wasm/index.ts'
import type { Engine, RequestOptions } from '../../api/index.ts'
import { createSettingsAdmin } from '../../store/index.ts'
import { nextTurn } from '../../waiting/index.ts'
import type { ClientPorts } from '../options.ts'

const sliceMs = 5
/** A new version waits this many times as long as its validation took here, so that the members can compile it. */
const delayFactor = 5

/**
 * Validates the module in the arguments of `deploy` or `check`. Returns the arguments that the machine expects for
 * `deploy`, and the answer for `check`. Throws `InvalidModule`, `HostFailed`.
 */
export async function prepareModule(
  method: 'deploy' | 'check',
  args: Uint8Array,
  { engine, ports, options }: { engine: Engine; ports: ClientPorts; options: RequestOptions | undefined },
): Promise<Uint8Array> {
  const fields = new Fields(decodeValue(args), 'a deploy')
  const wasm = systemWasm()
  if (wasm === undefined) throw hostFailed('it has no WebAssembly')
  const { moduleFuel } = await createSettingsAdmin(engine).settings(options)
  const startMs = ports.clock.monotonicMs()
  const found = await inSlices(ports, checked(fields.bytes('module')))
  const compiled = await wasm.compile(found.code).catch((error: unknown) => Promise.reject(hostFailed(error)))
  const warnings: string[] = []
  const warn = (warning: string): void => void warnings.push(warning)
  await inSlices(ports, started(wasm, compiled, found, moduleFuel, warn))
  const { methods } = found
  const module = found.module.stripped()
  if (method === 'check') return encodeValue({ bytes: module.length, methods, warnings })
  const wantedMs = Math.ceil(delayFactor * (ports.clock.monotonicMs() - startMs))
  const delayMs = Math.min(Math.max(moduleLimits.delayMsLeast, wantedMs), moduleLimits.delayMs)
  return encodeValue({ name: fields.text('name'), module, methods, delayMs, ...(warnings.length > 0 && { warnings }) })
}

/** Leaves time for keep-alives between the steps of long work. */
async function inSlices<Result>({ clock, scheduler }: ClientPorts, work: Sliced<Result>): Promise<Result> {
  for (; ; await nextTurn(scheduler)) {
    const untilMs = clock.monotonicMs() + sliceMs
    do {
      const step = work.next()
      if (step.done === true) return step.value
    } while (clock.monotonicMs() < untilMs)
  }
}
