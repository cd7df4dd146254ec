/**
 * Validates the deployment of a WebAssembly module on the node that receives it, before it enters the log. Checks that
 * the caller may deploy and that the module runs.
 */
import { NitroError, concatBytes, encodeValue, isNitroError, latin1, utf8 } from '../../../base/index.ts'
import {
  CommandHeader,
  callerOf,
  decodeCommandHeader,
  inCode,
  okResult,
  anonymous,
  deployedName,
  moduleFields,
  moduleLimits,
} from '../../../execution/index.ts'
import type { Caller, SignedFrame } from '../../../execution/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { ModulesOptions } from './options.ts'
import { stopping } from './wasm-compiler.ts'
import type { ValidModule, WasmCompiler } from './wasm-compiler.ts'

/** The most modules that may be queued. They are validated one at a time. */
const waitingMax = 16
/**
 * Activation is delayed by this multiple of the local validation time, and at least `delayMsLeast`, so that other
 * members can compile the module.
 */
const delayFactor = 5

type DeployArguments = ValidModule & {
  readonly name: string
  readonly delayMs: number
}

export class DeployValidator {
  private readonly options: ModulesOptions
  private readonly compiler: WasmCompiler
  private last: Promise<unknown> = Promise.resolve()
  private waiting = 0

  constructor(options: ModulesOptions, compiler: WasmCompiler) {
    this.options = options
    this.compiler = compiler
  }

  /**
   * Validates a deploy command, and proposes it with the arguments that the machine expects. On rejection, the caller
   * must notify `owner`.
   */
  async deploy(command: Uint8Array, owner: CommandOwner, tag: number): Promise<void> {
    const header = new CommandHeader()
    decodeCommandHeader(command, 0, command.length, header)
    const caller = header.callerAt < 0 ? anonymous : callerOf(command, header)
    const examined = await this.examined(command.subarray(header.argsAt), caller)
    for (const warning of examined.warnings ?? [])
      this.options.ports.logger.warn({ program: examined.name, warning }, 'a module is deployed with a warning')
    this.options.propose(concatBytes([command.subarray(0, header.argsAt), encodeValue(examined)]), owner, tag)
  }

  /**
   * Validates a signed deploy, whose arguments the client has prepared. Rejects like {@link deploy}. If its signer may not
   * deploy, nothing is compiled: the machine refuses the command, and the client gets a receipt for that.
   */
  async signed(args: Uint8Array, { publicKey, user }: SignedFrame): Promise<void> {
    const { machine } = this.options.memberStatus
    if (machine?.trust.isKeyOf(latin1(utf8(user)), publicKey) === false) return
    try {
      const { methods } = await this.examined(args, { user, authRevision: machine?.auth.revision ?? 0 })
      if (methods.toSorted().join() === moduleFields(args).texts('methods').toSorted().join()) return
    } catch (error) {
      if (isNitroError(error) && ['PermissionDenied', 'InvalidArgument'].includes(error.code)) return
      throw error
    }
    throw new NitroError('InvalidModule', 'the deploy names other methods than its module has')
  }

  /** Answers a dry run of a deploy. Rejects like {@link deploy}. */
  async check(args: Uint8Array, caller: Caller, owner: CommandOwner, tag: number): Promise<void> {
    const { methods, module, warnings = [] } = await this.examined(args, caller)
    owner.completed(tag, okResult(encodeValue({ bytes: module.length, methods, warnings })))
  }

  private async examined(args: Uint8Array, caller: Caller): Promise<DeployArguments> {
    const { members, ports, memberStatus } = this.options
    const { machine } = memberStatus
    if (machine === undefined) throw new NitroError('Unavailable', 'this node is repairing its state')
    const fields = moduleFields(args)
    const name = deployedName(fields.text('name'))
    machine.gate.deployment(caller, name)
    if (machine.activation.offer.programs.some((one) => one.name === name)) throw inCode(name)
    if (this.waiting >= waitingMax) throw new NitroError('Overloaded', `${waitingMax} modules are already waiting`)
    this.waiting++
    const work = this.last.then(async () => {
      const startedMs = ports.clock.monotonicMs()
      const found = await this.compiler.validate(fields.bytes('module'), machine.modules.initializeFuel)
      const wantedMs = Math.max(
        moduleLimits.delayMsLeast,
        Math.ceil(delayFactor * (ports.clock.monotonicMs() - startedMs)),
      )
      return { ...found, name, delayMs: members().length === 1 ? 1 : Math.min(wantedMs, moduleLimits.delayMs) }
    })
    this.last = work.catch(() => undefined).then(() => this.waiting--)
    const examined = await work
    if (memberStatus.halted) throw stopping()
    return examined
  }
}
