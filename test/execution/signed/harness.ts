/** A test state machine of a BFT cluster with users who sign. Voters verify signatures, so any bytes do for one here. */
import { encodeValue, utf8 } from '../../../base/index.ts'
import {
  decodeFrameResults,
  encodeAuthArgs,
  encodeFrameBody,
  encodeFrameCommand,
  encodeGrantPermissionArgs,
  encodeSignatureRule,
  encodeSignedOpenArgs,
  encodeSignedQueryArgs,
} from '../../../execution/index.ts'
import { command, signingKey } from '../auth/harness.ts'
import { BftHarness, anySignature } from '../bft-harness.ts'
import { call, codeOf, numbered, payloadOf, sessionId } from '../harness.ts'
import type { Options } from '../harness.ts'

export const keyOf = (user: string): Uint8Array => new Uint8Array(64).fill(user.charCodeAt(0))

export const frame = (user: string, commands: readonly Uint8Array[], publicKey = keyOf(user)): Uint8Array =>
  encodeFrameCommand(encodeFrameBody({ user, publicKey, commands }), anySignature)

export const openAt = (id: number, date = 0) => call('session', 'open', encodeSignedOpenArgs(sessionId(id), date))

export const read = (program: string, method: string, args: Uint8Array = new Uint8Array()) =>
  call('nitro signed', 'query', encodeSignedQueryArgs({ nonce: new Uint8Array(16), program, method, args }))

export const resultsOf = (answer: Uint8Array) => decodeFrameResults(payloadOf(answer))

/** The session that {@link SignedHarness.as} uses for every user. */
const standing = 200

/** Root, ada and bob have keys and open sessions. Ada and bob may do everything with keys, programs and streams. */
export class SignedHarness extends BftHarness {
  private readonly numbers = new Map<string, number>()

  constructor(options: Options = {}) {
    super({ opensOnce: true, ...options })
    this.addRole('staff', '\0', '\0')
    this.grant('staff', '\0n', '\0o')
    this.addUser('root', 'root')
    for (const user of ['ada', 'bob']) this.addUser(user, 'staff')
    this.order('auth', 'enable', encodeAuthArgs([signingKey]))
    for (const user of ['root', 'ada', 'bob']) this.signed(user, openAt(standing))
  }

  /** Applies a change of the operators with one order, and returns the result's code. */
  attemptOrder(program: string, method: string, args: Uint8Array): string {
    const { machine } = this
    const result = machine.runOrder(call(program, method, args))
    machine.applyConfiguration(machine.appliedIndex + 1, 1, machine.configuration)
    return codeOf(result)
  }

  order(program: string, method: string, args: Uint8Array): void {
    const code = this.attemptOrder(program, method, args)
    if (code !== 'ok') throw new Error(`${program}.${method}: ${code}`)
  }

  addRole(role: string, key: string, rangeEnd: string): void {
    this.order('auth', 'roleAdd', encodeAuthArgs([role]))
    this.grant(role, key, rangeEnd)
  }

  grant(role: string, key: string, rangeEnd: string): void {
    const permission = { access: 'readwrite', key: utf8(key), rangeEnd: utf8(rangeEnd) } as const
    this.order('auth', 'roleGrantPermission', encodeGrantPermissionArgs(role, permission))
  }

  addUser(user: string, role: string): void {
    this.order('auth', 'userAdd', encodeAuthArgs([user, '']))
    this.order('auth', 'userGrantRole', encodeAuthArgs([user, role]))
    this.order('nitro trust', 'addKey', encodeValue({ user, key: keyOf(user) }))
  }

  requireSignatures(except?: string): void {
    this.order('auth', 'requireSignatures', encodeSignatureRule({ isRequired: true, except }))
  }

  /** Applies one frame. */
  signed(user: string, ...commands: Uint8Array[]) {
    return resultsOf(this.run(frame(user, commands)))
  }

  /** The codes of a frame's results, with a `!` for those that are stored. */
  codes(user: string, ...commands: Uint8Array[]): string[] {
    return this.signed(user, ...commands).map(({ isStored, result }) => codeOf(result) + (isStored ? '!' : ''))
  }

  /** The header of a user's next command in its standing session. */
  next(user: string) {
    const seq = (this.numbers.get(user) ?? 0) + 1
    this.numbers.set(user, seq)
    return numbered(standing, seq, seq - 1)
  }

  /** Runs one signed command, and returns its result. */
  as(user: string, program: string, method: string, args: Uint8Array): Uint8Array {
    return this.signed(user, call(program, method, args, this.next(user)))[0].result
  }

  /** Runs an unsigned command of a member, in a user's name or as the owner. */
  unsigned(user: string, program: string, method: string, args: Uint8Array): Uint8Array {
    const caller = user === 'owner' ? user : { user, authRevision: this.machine.auth.revision }
    return this.run(command(caller, program, method, args))
  }
}
