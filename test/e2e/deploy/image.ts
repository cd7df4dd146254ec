/**
 * Emulates the Docker image as a folder with the output of `layout.sh` and with Node. The folder is read-only to its
 * programs. If the test runs as root, they run as the Dockerfile's user.
 */
import { execFileSync } from 'node:child_process'
import { chmodSync, chownSync, copyFileSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { atExit, expect, root } from '../harness/index.ts'
import { deployFile, output } from './processes.ts'
import type { Environment, Launch } from './processes.ts'

const isRoot = process.getuid?.() === 0
const dockerfile = readFileSync(deployFile('docker/Dockerfile'), 'utf8')

/** The arguments of the Dockerfile's last instruction with this name. */
export function instruction(name: string): string {
  const [, rest] = [...dockerfile.matchAll(new RegExp(`^${name} (.*)$`, 'gm'))].at(-1) ?? []
  expect(rest !== undefined, `the Dockerfile has no ${name}`)
  return rest
}

export const [uid = 0, gid = 0]: readonly number[] = instruction('USER').split(':').map(Number)
export const entrypoint = JSON.parse(instruction('ENTRYPOINT')) as readonly string[]

export class Image {
  /** The scenario's temporary directory. */
  readonly directory: string
  readonly root: string

  private constructor(directory: string) {
    this.directory = directory
    this.root = join(directory, 'image')
  }

  /** Runs `layout.sh` on only those files of the package that `docker build` would send. */
  static async layOut(directory: string): Promise<Image> {
    const image = new Image(directory)
    const context = join(directory, 'package')
    mkdirSync(context)
    chmodSync(directory, 0o755)
    const sent = readFileSync(deployFile('docker/Dockerfile.dockerignore'), 'utf8').match(/(?<=^!).*/gm) ?? []
    await output({ words: ['cp', '-R', '--parents', ...sent, context], cwd: root })
    const [, line = ''] = /^RUN (.*layout\.sh.*)$/m.exec(dockerfile) ?? []
    const env = Object.fromEntries(
      Object.entries(process.env).filter(([name]) => !/^npm_(?!config_(?:cache|registry)$)/.test(name)),
    )
    await output({ words: line.split(' ').map((word) => (word.startsWith('/') ? directory + word : word)), env })
    copyFileSync(process.execPath, join(image.root, 'usr/local/bin/node'))
    await output({ words: ['chmod', '-R', 'a+rX,a-w', image.root] })
    atExit(() => void execFileSync('chmod', ['-R', 'u+w', image.root]))
    return image
  }

  /** Puts a program of this machine on the image's PATH. */
  async add(program: string): Promise<void> {
    const bin = this.volume('added')
    copyFileSync(await output({ words: ['sh', '-c', 'command -v "$0"', program] }), join(bin, program))
  }

  /** A folder that programs of the image may write to. */
  volume(name: string): string {
    const path = join(this.directory, name)
    mkdirSync(path, { recursive: true })
    if (isRoot) chownSync(path, uid, gid)
    return path
  }

  /** Describes how to start a program in the image, where neither its home nor its temporary directory is writable. */
  launch(words: readonly string[], env: Environment = {}): Launch {
    const user = ['--reuid', String(uid), '--regid', String(gid), '--clear-groups']
    return {
      words: ['setpriv', '--no-new-privs', ...(isRoot ? user : []), ...words],
      env: {
        PATH: `${this.root}/usr/local/bin:${this.directory}/added:/usr/bin:/bin`,
        HOME: this.root,
        TMPDIR: this.root,
        ...env,
      },
      cwd: this.root,
    }
  }

  /** Runs `nitrostate LINE`, which must succeed, and returns its output. The line is split at spaces. */
  ok(line: string, env?: Environment): Promise<string> {
    return output(this.launch(['nitrostate', ...line.split(' ')], env))
  }
}
