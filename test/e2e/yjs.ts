/**
 * Tests CodeMirror and Quill with y-websocket, through two gateways to three servers with authentication. Needs
 * Debian's `chromium`.
 */
import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { connect } from '../../src/client/index.ts'
import { loadDocument } from '../../src/platform/gateway/yjs/load.ts'
import { ownerOf } from '../../src/node/index.ts'
import { Cluster, ServerProcess, expect, freePorts, main, nitrostate, root, until } from './harness/index.ts'
import { Tab, servePage, startBrowser } from './yjs/tab.ts'

const names = ['n1', 'n2', 'n3']

await main('yjs', async ({ report, directory }) => {
  const password = 'secret'
  const entering = async () => ({ owner: await ownerOf(join(directory, 'n1')) })
  const cluster = await Cluster.make({ directory, founders: names, entering })
  const [origin, browser, ports] = await Promise.all([servePage(), startBrowser(), freePorts(2)])
  await cluster.startWhole(names)
  const endpoints = cluster.endpoints()
  const { auth, store } = await cluster.client()
  for (const [user, access] of [
    ['root', 'read'],
    ['ann', 'readwrite'],
    ['ben', 'readwrite'],
    ['eve', 'read'],
  ] as const) {
    await auth.userAdd(user, { password })
    await auth.roleAdd(user)
    await auth.userGrantRole(user, user)
    await auth.roleGrantPermission(user, { access, key: 'notes/7' })
  }
  await auth.enable()
  const log = await store.updates('notes/7')
  const logged = async (): Promise<string[]> => {
    const { doc } = loadDocument(await log.read({ timeoutMs: 30_000 }))
    return ['code', 'rich'].map((name) => doc.getText(name).toJSON())
  }
  const startGateway = async (at: number): Promise<ServerProcess> => {
    const args = ['--listen', `127.0.0.1:${ports[at]}`, '--endpoints', endpoints.join(), '--allow-origin', origin]
    const gateway = new ServerProcess({
      words: ['gateway', 'yjs'],
      args,
      logPath: join(directory, `gateway-${at}.log`),
    })
    await gateway.wrote(/listening/, 60_000)
    return gateway
  }
  const visit = async (name: string, at: number): Promise<Tab> => {
    await using client = await connect({ endpoints, user: name, password, connectTimeoutMs: 30_000 })
    return await Tab.open(browser, `${origin}/?gateway=127.0.0.1:${ports[at]}&name=${name}&token=${client.token}`)
  }
  const agreed = (...tabs: Tab[]): Promise<string[]> =>
    until('the pages show what the log has', async () => {
      const all = await Promise.all([logged(), ...tabs.map((tab) => tab.texts())])
      expect(new Set(all.map(String)).size === 1, () =>
        JSON.stringify(all.map((one) => one.map((text) => text.slice(-80)))),
      )
      return all[0]
    })
  const [first, second] = await Promise.all([startGateway(0), startGateway(1)])
  const [ann, ben] = await Promise.all([visit('ann', 0), visit('ben', 1)])

  for (const [at, editor, title] of [
    [0, 'code', 'CodeMirror'],
    [1, 'quill', 'Quill'],
  ] as const) {
    await report.check(
      `two pages type into ${title} through two gateways, and show the same text and cursors`,
      async () => {
        await Promise.all([ann.type(editor, 'abcdefgh'), ben.type(editor, '12345678')])
        const text = (await agreed(ann, ben))[at] ?? ''
        expect(text.split('').toSorted().join('') === '12345678abcdefgh', text)
        for (const [tab, to] of [
          [ann, 3],
          [ben, 11],
        ] as const) {
          await tab.run(
            editor === 'code'
              ? `editors.code.dispatch({ selection: { anchor: ${to} } })`
              : `editors.quill.setSelection(${to}, 0)`,
          )
        }
        return until('each page draws the cursor of the other', async () => {
          const drawn = `${await ben.cursors(editor)}, ${await ann.cursors(editor)}`
          expect(drawn === 'ann@3, ben@11', drawn)
          return `${text}; ${drawn}`
        })
      },
    )
  }

  await report.check(
    'a gateway and the leader get kill -9 while both type, and nothing that the other page had is missing',
    async () => {
      const [leader, typed, typing] = [await cluster.whole(names), await agreed(ann, ben), new AbortController()]
      const typists = [ann, ben].map(async (tab, at) => {
        for (let word = 0; !typing.signal.aborted; word++) {
          await tab.type(at === 0 ? 'code' : 'quill', `,${word}`)
          typed[at] += `,${word}`
        }
      })
      const ofOthers = async (): Promise<string[]> => [(await ben.texts())[0], (await ann.texts())[1]]
      await until('both have typed', async () => (await ofOthers()).every((text) => text.includes(',15')))
      await Promise.all([first.kill(), cluster.server(leader).kill()])
      // Before the gateway is back, so that its page can't have sent anything again.
      const [seen, kept] = [await ofOthers(), await logged()]
      cluster.start(leader)
      await startGateway(0)
      typing.abort()
      await Promise.all(typists)
      expect(
        seen.every((text, at) => kept[at]?.startsWith(text)),
        `seen: ${seen.join('\n')}\nkept: ${kept.join('\n')}`,
      )
      expect(String(await agreed(ann, ben)) === String(typed), 'letters are missing')
      await cluster.hashesAgree(names)
      return `${seen.join('').length} letters seen at the kill, ${typed.join('').length} typed and kept`
    },
  )

  await report.check('a page that was offline for 10,000 edits and two folds merges', async () => {
    const [before = ''] = await agreed(ann, ben)
    await ben.run('editors.provider.disconnect()')
    // Rendering every edit would take most of the time, so nine in ten go to a text that no editor shows.
    const edits = (count: number, insert: string): string =>
      `for (let i = 0; i < ${count}; i++) editors.provider.doc.getText(i % 10 ? 'bulk' : 'code').insert(i % 3, ${JSON.stringify(insert)})`
    await ben.type('code', 'offline')
    const bases = new Set([(await log.read()).base?.revision])
    for (let round = 0; round < 10; round++) {
      await Promise.all([ann.run(edits(1_000, 'A\n')), ben.run(edits(100, 'B\n'))])
      await agreed(ann)
      bases.add((await log.read()).base?.revision)
    }
    expect(bases.size > 2, `${bases.size - 1} folds`)
    await ben.run('editors.provider.connect()')
    const [text = ''] = await agreed(ann, ben)
    expect(text.length === before.length + 2_207 && text.endsWith('offline'), `${text.length} letters`)
    const bulk = async (tab: Tab): Promise<string> => tab.run(`editors.provider.doc.getText('bulk').toString()`)
    await until(
      'both have all edits',
      async () => (await bulk(ann)).length === 19_800 && (await bulk(ann)) === (await bulk(ben)),
    )
    return `${bases.size - 1} folds; 1,007 edits of its own`
  })

  await report.check("a reader without write permission sees edits and can't make any", async () => {
    const eve = await visit('eve', 1)
    await agreed(ann, eve)
    await eve.type('quill', 'X')
    const denial = await until('the denial', () => eve.warnings.find((line) => line.startsWith('Permission denied')))
    await ann.type('code', 'news')
    await until('the reader has the edit', async () => (await eve.texts())[0].endsWith('news'))
    expect(!String(await agreed(ann, ben)).includes('X'), 'its edit is there')
    return denial.split('\n')[1]
  })

  await report.check('a gateway with editors ends in order', async () => {
    expect((await second.stop()).code === 0, () => second.tail())
  })
  await Promise.all([browser.close(), cluster.close()])

  await report.check(
    'a project that only embeds the engine has no yjs, and the gateway says what to install',
    async () => {
      const cwd = join(directory, 'project')
      const npm = async (...args: string[]): Promise<string> =>
        (await promisify(execFile)('npm', args, { cwd })).stdout.trim()
      // Copy the package without its scripts, which would rebuild it.
      const copy = join(directory, 'package')
      for (const folder of [cwd, copy]) mkdirSync(folder)
      cpSync(join(root, 'dist'), join(copy, 'dist'), { recursive: true })
      writeFileSync(
        join(copy, 'package.json'),
        JSON.stringify({ ...JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')), scripts: {} }),
      )
      writeFileSync(join(cwd, 'package.json'), '{}')
      await npm(
        'install',
        '--prefer-offline',
        '--no-audit',
        '--ignore-scripts',
        `./${await npm('pack', '--silent', copy)}`,
      )
      const listed = await npm('ls', 'yjs', '--omit=optional', '--parseable')
      expect(listed === '', listed)
      const args = ['gateway', 'yjs', '--listen', '127.0.0.1:0', '--endpoints', endpoints.join()]
      const { code, err } = await nitrostate(args, '', join(cwd, 'node_modules/nitrostate/dist/src/cli/main.js'))
      expect(code !== 0 && err.includes('npm install yjs@13'), err)
      return '"npm ls yjs --omit=optional --parseable" prints nothing'
    },
  )
})
