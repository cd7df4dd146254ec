/** Hooks `lies.ts` into the build of the member that lies, and steers that member while it runs. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { ByteWriter, isNitroError, text, utf8 } from '../../../base/index.ts'
import * as codec from '../../../execution/codec.ts'
import type { Client, Signer } from '../../../src/index.ts'
import { decodeReceiptedAnswer } from '../../../src/proofs/index.ts'
import { root } from '../harness/index.ts'
import type { Patch } from '../harness/index.ts'
import { hangTimeoutMs } from '../harness/wait.ts'
import type { Behaviour, Deeds } from './lies.ts'

/** A command without its session. */
export type Forged = Pick<codec.Command, 'caller' | 'program' | 'method' | 'args'>

/** Bundles `lies.ts` into `directory`, and returns the patches that call it. */
export async function lyingPatches(directory: string): Promise<Patch[]> {
  const outfile = join(directory, 'lies.mjs')
  const entryPoints = [join(root, 'test/e2e/receipts/lies.ts')]
  await build({ entryPoints, outfile, bundle: true, format: 'esm', platform: 'node', logLevel: 'error' })
  const imported = `import * as lies from '${pathToFileURL(outfile).href}';`
  const after = (file: string, find: string, more: string): Patch => ({ file, find, replace: `${find}\n${more}` })
  const before = (file: string, find: string, more: string): Patch => ({ file, find, replace: `${more}\n${find}` })
  const intake = 'src/replica/commands/intake.ts'
  const outlet = 'src/node/watch-outlet.ts'
  return [
    before(intake, 'export class Intake {', imported),
    after(
      intake,
      'export class Intake {',
      `unchecked = (command, owner, tag) => {
        const { memberStatus, proposals, wake } = this.options;
        proposals.submit(datedOpen(command, memberStatus.machine.sessionUses), owner, tag);
        wake();
      };`,
    ),
    after(
      intake,
      'submit(command: Uint8Array, owner: CommandOwner, tag: number): void {',
      'if (lies.takes(command, owner, tag, this.unchecked)) return;',
    ),
    after(
      intake,
      'check(command: Uint8Array, isRequest = false): CommandHeader {',
      'lies.sees(command, this.unchecked);',
    ),
    before(
      intake,
      'const { hooks, isBft, ports, reads, memberStatus, wake } = this.options',
      "if (program === 'liar') return lies.obey(method, args, requester, tag, this.unchecked);",
    ),
    before(outlet, 'export class RemoteOutlet ', imported),
    after(
      outlet,
      'open(id: number, request: WireWatchRequest): void {',
      'if (lies.grants(id, request, this.updates)) return this.flush();',
    ),
  ]
}

/** The hostile owner of a member. */
export class Liar {
  private readonly client: Client
  private readonly clusterId: Uint8Array
  /** Opened at the start, so that no later attempt fails merely for want of a session. */
  private readonly session = new Uint8Array(randomBytes(codec.sessionIdBytes))
  private seq = 0

  /** `client` is connected to the member that lies. */
  static async at(client: Client, clusterId: Uint8Array): Promise<Liar> {
    const liar = new Liar(client, clusterId)
    await liar.ask('clusterId', clusterId)
    await liar.ask('propose', encoded({ caller: 'owner', program: 'session', method: 'open', args: liar.session }))
    return liar
  }

  private constructor(client: Client, clusterId: Uint8Array) {
    this.client = client
    this.clusterId = clusterId
  }

  async behave(behaviour: Behaviour): Promise<void> {
    await this.ask('behave', utf8(JSON.stringify(behaviour)))
  }

  async deeds(): Promise<Deeds> {
    return JSON.parse(text(await this.ask('deeds', new Uint8Array()))) as Deeds
  }

  /** Puts an unsigned command into the log, past all checks of the member. Resolves with `ok` or the code of the error. */
  propose(command: Forged): Promise<string> {
    const seq = ++this.seq
    return codeOf(this.ask('propose', encoded({ ...command, session: this.session, seq, answeredUpTo: seq - 1 })))
  }

  /** Puts a frame into the log, which opens a session and has the command in it. Resolves as {@link propose} does. */
  async proposeSigned(signer: Signer, command: Forged, { hasSession = true } = {}): Promise<string> {
    const session = new Uint8Array(randomBytes(codec.sessionIdBytes))
    const open = encoded({ program: 'session', method: 'open', args: codec.encodeSignedOpenArgs(session, 0) })
    const commands = hasSession ? [open, encoded({ ...command, session, seq: 1 })] : [encoded(command)]
    const body = codec.encodeFrameBody({ user: signer.user, publicKey: signer.publicKey, commands })
    const frame = codec.encodeFrameCommand(body, await signer.sign(codec.frameTextToSign(this.clusterId, body)))
    const { outcomes } = decodeReceiptedAnswer(await this.ask('propose', frame))
    const refusals = outcomes.flatMap(({ result }) => {
      const decoded = codec.decodeResult(result)
      return decoded.ok ? [] : decoded.error.code
    })
    return refusals[0] ?? 'ok'
  }

  private ask(method: string, args: Uint8Array): Promise<Uint8Array> {
    return this.client.engine.query('liar', method, args, { consistency: 'committed', timeoutMs: hangTimeoutMs })
  }
}

function encoded(command: codec.Command): Uint8Array {
  const writer = new ByteWriter()
  codec.encodeCommand(writer, command)
  return writer.take()
}

/** Resolves with `ok`, or with the code of the error. */
export function codeOf(attempt: Promise<unknown>): Promise<string> {
  return attempt.then(
    () => 'ok',
    (error: unknown) => (isNitroError(error) ? error.code : Promise.reject(error)),
  )
}
