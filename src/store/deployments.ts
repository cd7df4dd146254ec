/**
 * Implements deploying WebAssembly programs on top of an `Engine`. The receiving node validates the module, the log
 * stores it and schedules its activation, and this code waits until it is active.
 */
import {
  Fields,
  NitroError,
  checkTimeout,
  concatBytes,
  decodeValue,
  encodeValue,
  isBytes,
  isNitroError,
  latin1,
} from '../../base/index.ts'
import type { ValueMap } from '../../base/index.ts'
import { maxCommandBytes } from '../../execution/codec.ts'
import { deployedName, moduleLimits } from '../../execution/format/module-codec.ts'
import { requestRules } from '../api/codec.ts'
import type { DeployedProgram, Deployments, Engine, ModuleFacts, RequestOptions } from '../api/index.ts'
import { pause } from '../waiting/index.ts'
import type { UpdatePorts } from './conditional.ts'

const program = 'nitro modules'
/** Preparing a large module takes several seconds. */
const deployMs = 60_000
const pollMs = 20
/** The largest module that fits into a command. */
const sentBytesMax = maxCommandBytes - 4096

/** Returns request options with the time remaining until a fixed deadline. */
type RemainingOptions = () => RequestOptions & { readonly timeoutMs: number }

export function createDeployments(engine: Engine, ports: UpdatePorts): Deployments {
  const { clock, scheduler, defaultTimeoutMs = 10_000 } = ports

  async function ask(
    how: 'command' | 'query',
    method: string,
    args: ValueMap,
    options?: RequestOptions,
  ): Promise<Fields> {
    try {
      return new Fields(
        decodeValue(await engine[how](program, method, encodeValue(args), options)),
        "the node's answer",
      )
    } catch (error) {
      throw explainError(error)
    }
  }

  function deadline(options: RequestOptions = {}): RemainingOptions {
    requestRules.check(options, 'a deployment')
    const { signal, timeoutMs } = options
    const untilMs = clock.monotonicMs() + checkTimeout(timeoutMs ?? Math.max(deployMs, defaultTimeoutMs))
    return () => ({ signal, timeoutMs: Math.max(1, Math.floor(untilMs - clock.monotonicMs())) })
  }

  /** Sleeps, or returns false immediately if that would pass the deadline. */
  async function wait(ms: number, left: RemainingOptions): Promise<boolean> {
    const { signal, timeoutMs } = left()
    if (ms < timeoutMs) await pause(scheduler, ms, signal)
    signal?.throwIfAborted()
    return ms < timeoutMs
  }

  /** Changes to one program are serialized: each waits until the previous one is active. */
  async function change(method: string, args: ValueMap, left: RemainingOptions): Promise<Fields> {
    for (;;) {
      try {
        return await ask('command', method, args, left())
      } catch (error) {
        if (!isNitroError(error, 'Conflict') || !(await wait(Number(error.details['inMs']), left))) throw error
      }
    }
  }

  return {
    async deployProgram(name, module, options) {
      const left = deadline(options)
      const args = { name: deployedName(name), module: new Uint8Array(stripCustomSections(module)) }
      const answer = await change('deploy', args, left)
      const deployed = programOf(answer)
      const { version } = deployed
      for (let ms = answer.count('inMs'); await wait(ms, left); ms = pollMs) {
        const state = await ask('query', 'awaits', { name, version }, left()).catch(afterDeploy)
        if (state?.isTrue('isAwaited') === false) return deployed
      }
      const message = `${name} ${version} is in the log, but was not in force before the deadline`
      throw new NitroError('Timeout', message, { executed: 'yes' })
    },
    checkProgram: async (name, module, options) =>
      factsOf(
        await ask(
          'query',
          'check',
          { name: deployedName(name), module: stripCustomSections(module) },
          deadline(options)(),
        ),
      ),
    rollbackProgram: async (name, options) =>
      programOf(await change('rollback', { name: deployedName(name) }, deadline(options))),
    removeProgram: async (name, options) =>
      void (await ask('command', 'remove', { name: deployedName(name) }, options)),
    listPrograms: async (options) =>
      (await ask('query', 'list', {}, options)).list('programs', (one) => programOf(new Fields(one, 'a program'))),
  }
}

function factsOf(fields: Fields): ModuleFacts {
  const facts = { bytes: fields.count('bytes'), methods: fields.texts('methods') }
  const warnings = fields.has('warnings') ? fields.texts('warnings') : []
  return warnings.length === 0 ? facts : { ...facts, warnings }
}

function programOf(fields: Fields): DeployedProgram {
  const name = fields.text('name')
  const version = fields.count('version')
  const origin = fields.count('origin')
  return { name, version, origin, ...factsOf(fields) }
}

/**
 * Handles an error while polling for activation. A timeout is ignored. Other errors get `executed: 'yes'`, since the
 * module is deployed.
 */
function afterDeploy(cause: unknown): undefined {
  if (!isNitroError(cause)) throw cause
  const { code, details } = cause
  if (code === 'Timeout') return
  const message = `the module is in the log, but its activation was not confirmed: ${cause.message}`
  throw new NitroError(code, message, { details, executed: 'yes', retryable: false, cause })
}

/**
 * Shrinks an oversized module by dropping its trailing custom sections, which may hold megabytes of debug data. Code
 * offsets stay the same. The name section is kept for error messages if it fits. Invalid modules are left for the node
 * to reject.
 */
function stripCustomSections(module: Uint8Array): Uint8Array {
  if (!isBytes(module)) {
    throw new NitroError('InvalidArgument', 'a module is a Uint8Array with the bytes of a .wasm file')
  }
  if (module.length <= sentBytesMax) return module
  if (latin1(module, 0, 8) !== '\0asm\x01\0\0\0') return module.subarray(0, 8)
  let end = 8
  let names = module.subarray(0, 0)
  for (let at = 8; at < module.length;) {
    const from = at++
    let length = 0
    for (let scale = 1, byte = 0x80; byte >= 0x80 && scale < 2 ** 35; scale *= 0x80) {
      byte = module[at++] ?? 0
      length += (byte & 0x7f) * scale
    }
    if (module[from] !== 0) end = at + length
    else if (latin1(module, at, at + 5) === '\x04name') names = module.subarray(from, at + length)
    at += length
  }
  const kept = module.subarray(0, end)
  if (kept.length <= sentBytesMax) return kept.length + names.length <= sentBytesMax ? concatBytes([kept, names]) : kept
  const reason = `code and data have more than ${moduleLimits.bytes} bytes; build for size, as with -Os`
  throw new NitroError('InvalidModule', reason, { details: { reason, function: null, byte: null } })
}

/** Adds a readable message to a node's error, which carries only a code and details. */
function explainError(cause: unknown): unknown {
  if (!isNitroError(cause)) return cause
  const { code, details, executed } = cause
  if (code === 'UnknownProgram' && /^(?:nitro )?modules$/.test(String(details['program']))) {
    const message = 'deployed programs need flag 8, which a member lacks: "nitrostate status" shows which one'
    return new NitroError('UnknownProgram', message, { details: { program: 'modules' }, cause })
  }
  const message = messageFor(cause)
  return message === undefined ? cause : new NitroError(code, message, { details, executed, cause })
}

function messageFor({ code, details }: NitroError): string | undefined {
  const { isInCode, limit, reason } = details
  const name = String(details['program'])
  if (code === 'InvalidModule' && typeof reason === 'string') return reason
  if (isInCode === true) return `${name} is a program in code on this cluster; deploy under another name`
  if (code === 'UnknownProgram') return `no program ${name} is deployed`
  if (code === 'NotFound') return `${name} has had one version only, so there is none to go back to`
  if (code === 'Conflict') return `another deploy of ${name} is not in force yet`
  if (details['name'] === 'functionTypes')
    return 'this node has checked too many types of functions; restart it, or ask another'
  if (details['name'] === 'deployedPrograms') return `${String(limit)} programs are deployed; remove one first`
  return undefined
}
