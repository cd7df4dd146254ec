/** Checks which sources and libraries real processes load from the built package. */
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { sourcesIn } from '../../../bench/harness/chunks.ts'
import { openNode } from '../../../src/index.ts'
import { expect, mainPath, root } from '../harness/index.ts'
import type { ScenarioContext } from '../harness/index.ts'

const recorder = `const session = new (require('node:inspector').Session)()
const urls = []
session.connect()
session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url))
session.post('Debugger.enable')
process.on('exit', () => require('node:fs').writeFileSync(__dirname + '/loaded', urls.join('\\n')))`

const program = (code: string): string[] => ['--input-type=module', '--eval', code]

interface Case {
  readonly args: readonly string[]
  readonly libraries: string
  readonly needed: string
  readonly unwanted: RegExp
}

function casesFor(address: string): Record<string, Case> {
  const connecting = `import { connect } from 'nitrostate/client'
    const client = await connect({ endpoints: ['${address}'] })`
  return {
    'a node in memory': {
      args: program(`import { openNode } from 'nitrostate'
        const node = await openNode(); await node.store.put('a', 'b'); await node.close()`),
      libraries: '@noble/hashes croner msgpackr',
      needed: 'execution/machine/machine.ts',
      unwanted: /^src\/(?:platform|server|cli|testing|documents|draws)\/|\/(?:simplex|wasm)\/|^crdt\/doc\/doc\.ts/,
    },
    'a node that runs a job': {
      args: program(`import { openNode } from 'nitrostate'
        const node = await openNode(); const queue = node.queue('q'); await queue.add(1)
        await new Promise((resolve) => queue.work(resolve)); await node.close()`),
      libraries: '@noble/hashes croner msgpackr',
      needed: 'src/queues/worker.ts',
      unwanted: /^src\/(?:platform|server|cli|testing)\//,
    },
    'a client that puts a key': {
      args: program(`${connecting}; await client.store.put('a', 'b'); await client.close()`),
      libraries: 'croner msgpackr ws',
      needed: 'src/client/client.ts',
      unwanted: /^(?:crdt|consensus|execution\/machine|src\/(?:platform|node|replica|storage|documents))\//,
    },
    'a client that opens a document': {
      args: program(`${connecting}; await client.store.doc('notes'); await client.close()`),
      libraries: 'croner msgpackr ws',
      needed: 'crdt/doc/doc.ts',
      unwanted: /^src\/(?:platform|node|replica|storage)\//,
    },
    'the command get': {
      args: [mainPath, '--endpoints', address, 'get', 'a'],
      libraries: 'commander croner msgpackr picocolors ws',
      needed: 'src/cli/commands/get.ts',
      unwanted: /^src\/cli\/commands\/(?:put|server|dev|call)\.ts|^(?:crdt|src\/(?:replica|storage))\//,
    },
    'the first page of the help': {
      args: [mainPath, '--help'],
      libraries: 'commander croner msgpackr picocolors',
      needed: 'src/cli/help.ts',
      unwanted: /^src\/cli\/commands\//,
    },
  }
}

export async function checkLoading({ report, directory }: ScenarioContext): Promise<void> {
  const preload = join(directory, 'recorder.cjs')
  writeFileSync(preload, recorder)
  await using node = await openNode({ name: 'n1', listen: '127.0.0.1:0' })
  for (const [name, { args, libraries, needed, unwanted }] of Object.entries(casesFor(node.address))) {
    await report.check(`${name} loads only what it needs`, async () => {
      await promisify(execFile)(process.execPath, ['--require', preload, ...args], { cwd: root })
      const urls = readFileSync(join(directory, 'loaded'), 'utf8').split('\n')
      const chunks = urls.filter((url) => url.includes('/dist/chunks/'))
      const sources = chunks.flatMap((url) => sourcesIn(new URL(url))).map(({ path }) => path)
      const packages = new Set(urls.flatMap((url) => /(?<=\/node_modules\/)(?:@[^/]+\/)?[^/]+/.exec(url) ?? []))
      const loaded = [...packages].toSorted().join(' ')
      const wrong = [...sources.filter((path) => unwanted.test(path)), ...urls.filter((url) => url.includes('undici'))]
      expect(sources.includes(needed), `${needed} was not recorded`)
      expect(wrong.length === 0, `it loads ${wrong.join(', ')}`)
      expect(loaded === libraries, `it loads the libraries ${loaded}`)
      return `${chunks.length} chunks`
    })
  }
}
