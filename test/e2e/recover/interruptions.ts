/** A real replica with TLS and an encrypted archive is killed at each stage of shipping, fetching and founding. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateBackupKey } from '../../../src/disk/index.ts'
import { ServerProcess, expect, freePorts, nitrostate } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

/** The shell of a command is a child of the server. */
const killServer = 'kill -9 $PPID; exit 1'

export async function interruptions(report: Report, directory: string): Promise<void> {
  report.section('Interrupted shipping, fetching and founding')
  const at = (name: string): string => join(directory, name)
  mkdirSync(at('bucket'), { recursive: true })
  const { privateKey, publicKey } = await generateBackupKey()
  // As PowerShell saves it.
  writeFileSync(at('key'), `\uFEFF# public key: ${publicKey}\r\n${privateKey} \r\n\r\n`, 'utf16le')
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const usual = {
    listen: address,
    discover: address,
    voters: '1',
    'found-until': new Date(Date.now() + 60_000).toISOString(),
    'data-dir': at('disk/data'),
    'backup-dir': at('disk/backups'),
    'backup-continuous': '1s',
    'backup-encrypt-to': publicKey,
    'backup-key-file': at('key'),
    'backup-command': 'cp "$1" "$BUCKET"',
    'backup-list-command': 'ls "$BUCKET"',
    'backup-fetch-command': 'while read -r name; do cp "$BUCKET/$name" "$1" || exit; done < "$2"',
  }
  let server: ServerProcess | undefined
  const start = (changes = {}, variables = {}): ServerProcess =>
    (server = new ServerProcess({
      args: Object.entries({ ...usual, ...changes }).flatMap(([name, value]) => [`--${name}`, value]),
      environment: { NITROSTATE_JOIN_SECRET_VALUE: publicKey, BUCKET: at('bucket'), ...variables },
      logPath: at('server.log'),
    }))
  const ok = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await nitrostate([...args, '--data-dir', at('disk/data')])
    expect(code === 0, `${args.join(' ')}: ${err}`)
    return out.trim()
  }
  const lose = async (): Promise<void> => {
    await server?.kill()
    rmSync(at('disk'), { recursive: true, force: true })
  }
  let round = 0
  /** Starts with the usual settings, expects the last value, and ships a new one. */
  const comeBack = async (): Promise<void> => {
    await start().wrote(/a backup was made/)
    if (round > 0) expect((await ok('get', 'round')) === String(round), `the value ${round} is lost`)
    await ok('put', 'round', String(++round))
    await server.stop()
  }
  const check = (what: string, interrupt: () => Promise<unknown>) =>
    report.check(`the data comes back after ${what}`, async () => {
      await lose()
      await interrupt()
      await server.kill()
      await comeBack()
    })
  const killed = async (one: ServerProcess): Promise<void> => expect((await one.end()).signal === 'SIGKILL', one.tail())
  try {
    await comeBack()
    for (const stray of ['.DS_Store', 'notes of today.txt']) writeFileSync(at(`bucket/${stray}`), '?')
    for (const [what, pattern] of [
      ['file 0', '*-00000000-*.nsc.age'],
      ['the base', '*.snap.age'],
      ['changes', '*-00000001-*.nsc.age'],
    ]) {
      await check(`a second loss halfway through the upload of ${what}`, async () => {
        const half = 'head -c $(($(wc -c < "$1") / 2)) "$1" > "$BUCKET/$(basename "$1")"'
        await killed(
          start({
            'backup-command': `case "$1" in ${pattern}) ${half}; ${killServer};; esac; ${usual['backup-command']}`,
          }),
        )
        await lose()
      })
    }
    await check('kills during the listing, during the fetch and after the merge', async () => {
      for (const name of ['backup-list-command', 'backup-fetch-command'])
        await killed(start({ [name]: `${usual[name]}; ${killServer}` }))
      await start().wrote(/restored the newest point/)
    })
    for (const point of ['bootstrap:intent-saved', 'bootstrap:before-form', 'state:before-pointer'])
      await check(`a crash at ${point}`, () => killed(start({}, { NITROSTATE_FAILPOINT: `${point}:crash` })))
    await check('a listing that fails, and a fetch that hangs', async () => {
      await start({ 'backup-list-command': 'exit 3' }).wrote(/exit code 3/)
      await server.stop()
      await start({ 'backup-fetch-command': 'tail -f "$2" > "$1/x"', 'backup-timeout-ms': '1000' }).wrote(
        /has taken more/,
      )
      await server.stop()
    })
  } finally {
    await server?.kill()
  }
}
