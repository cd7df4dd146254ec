/**
 * Runs a new user's first programs as they are written, but on free ports: `npm run e2e -- tutorial [PART...]`.
 *
 *   readme   the README's first program, its three replicas, a script beside them, and the first program grown to three, in one folder
 *   shop     each step of the tutorial, with the output that it shows; needs `curl`
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { tutorialPage, tutorialSteps } from '../support/tutorial.ts'
import type { TutorialStep } from '../support/tutorial.ts'
import { Section } from './day/manual.ts'
import { runToExit } from './deploy/processes.ts'
import { TestProcess, chosenParts, expect, freePorts, main, root, until } from './harness/index.ts'
import type { Report } from './harness/index.ts'

const writtenPorts = ['3001', '3002', '3003', '7411', '7412', '7413']
/** A kill can hit a scheduled run before its end is recorded. The next runner then rightly warns of that. */
const interruptedRun = /^nitrostate: a run lost its runner.*\n/

/** A reader's folder, and the programs that run in it. */
class ReaderProject {
  running: TestProcess[] = []
  private readonly cwd: string
  private readonly ports: readonly number[]

  constructor(cwd: string, ports: readonly number[]) {
    this.cwd = cwd
    this.ports = ports
    mkdirSync(join(cwd, 'node_modules'), { recursive: true })
    this.save('package.json', JSON.stringify({ type: 'module' }))
    symlinkSync(root, join(cwd, 'node_modules/nitrostate'))
  }

  install(name: string): void {
    symlinkSync(join(root, 'node_modules', name), join(this.cwd, 'node_modules', name))
  }

  save(name: string, text: string): void {
    writeFileSync(join(this.cwd, name), this.withFreePorts(text))
  }

  async type(line: string, shown: string): Promise<void> {
    const { code, out, err } = await runToExit({ words: ['sh', '-c', this.withFreePorts(line)], cwd: this.cwd })
    // curl writes its progress to standard error.
    expect(code === 0 && (err === '' || line.includes('curl')), `${line} has ended with ${code}:\n${err}`)
    const printed = out.trim()
    expect(printed === shown, `${line} prints\n${printed}\ninstead of\n${shown}`)
  }

  start(line: string): TestProcess {
    const program = new TestProcess('env', this.withFreePorts(line).split(' '), { cwd: this.cwd })
    this.running.push(program)
    return program
  }

  /** Resolves with the running program that has printed this text. */
  printerOf(text: string): Promise<TestProcess> {
    const look = () => this.running.find(({ running, out }) => running && out.includes(text))
    const why = () => this.running.map(({ out, err }) => out + err).join('\n')
    return until(`a program prints ${text}`, look, { why })
  }

  /** Presses Ctrl-C in every terminal. */
  async interrupt(): Promise<void> {
    const programs = this.running.splice(0)
    for (const program of programs) program.signal('SIGINT')
    for (const program of programs) {
      const { code } = await program.end()
      const unexpected = program.err.replace(interruptedRun, '')
      expect(!code && unexpected === '', `a program has ended with ${code}:\n${program.err}`)
    }
  }

  private withFreePorts(text: string): string {
    return text.replaceAll(/\b\d{4}\b/g, (number) => String(this.ports[writtenPorts.indexOf(number)] ?? number))
  }
}

async function readme(report: Report, project: ReaderProject): Promise<void> {
  await report.check('the first program counts its runs', async () => {
    const section = new Section(root, 'README.md#NitroState')
    project.save('hello.mjs', section.program('openNode(').text)
    for (const count of ['visit 1', section.line('visit').text])
      await project.type(section.line('node ').text, `my turn\n${count}`)
  })
  await report.check('one of three replicas counts, and another continues when it is killed', async () => {
    const section = new Section(root, 'README.md#Three replicas')
    project.save('ticks.mjs', section.program('openNode(').text)
    for (let copy = 0; copy < 3; copy++) project.start(section.line('node ').text)
    await (await project.printerOf('tick 1\n')).kill()
    const next = await project.printerOf('tick ')
    expect(!next.out.includes('tick 1\n'), `the count has begun again:\n${next.out}`)
  })
  await report.check("the guide's script writes to the replicas that are left", async () => {
    const script = new Section(root, 'docs/coding/embedding.md#Scripts beside replicas').program('connect(').text
    project.save('script.mjs', script.replace("'data'", "'data/ticks'"))
    await project.type('node script.mjs', '')
  })
  await report.check('the replicas go on counting after a stop, without a warning', async () => {
    await project.interrupt()
    for (let copy = 0; copy < 3; copy++) project.start('node ticks.mjs')
    await project.printerOf('tick ')
    await project.interrupt()
  })
  await report.check('with two more options, three copies of the first program go on with its count', async () => {
    const first = new Section(root, 'README.md#NitroState').program('openNode(').text
    const options = new Section(root, 'README.md#Three replicas')
      .program('openNode(')
      .text.match(/^ +(discover|joinSecret).*\n/gm)
    // A copy that closed its node would take the majority from the others.
    const grown = first.replace('openNode({', `openNode({\n${options.join('')}`).replace('await node.close()', '')
    project.save('grown.mjs', grown)
    for (let copy = 0; copy < 3; copy++) project.start('node grown.mjs')
    await project.printerOf('visit 5\n')
  })
}

async function shop(report: Report, project: ReaderProject): Promise<void> {
  const setUp = new Section(root, `${tutorialPage}#Tutorial: a shop on three replicas`)
  for (const name of setUp.line('.tgz').text.split('.tgz ')[1].split(' ')) project.install(name)
  for (const step of tutorialSteps()) {
    if (!(await report.check(step.heading, () => follow(step, project)))) return
  }
  await report.check('the lost replica returns', async () => {
    await project.start('node replica.ts').wrote(/The shop is open/)
  })
}

async function follow({ heading, files, logged }: TutorialStep, project: ReaderProject): Promise<void> {
  const { commands } = new Section(root, `${tutorialPage}#${heading}`)
  if (heading.endsWith('Lose a replica')) {
    await project.running[0].kill()
  } else {
    await project.interrupt()
    for (const [name, code] of files) project.save(name, code)
    const replicas = commands.map(({ text }) => text).filter((text) => text.includes('node '))
    const lines = replicas.length > 0 ? replicas : ['node replica.ts']
    await Promise.all(lines.map((line) => project.start(line).wrote(/The shop is open/)))
  }
  for (const { text, shown } of commands) if (shown !== undefined) await project.type(text, shown)
  for (const text of logged) await project.printerOf(text)
}

const { chosen } = chosenParts('tutorial', { readme, shop })

await main('tutorial', async ({ report, directory }) => {
  // The parts mostly wait, for founding and for leases to end, so they run side by side.
  await Promise.all(
    chosen.map(async ([name, run]) => {
      const project = new ReaderProject(join(directory, name), await freePorts(writtenPorts.length))
      await run(report, project)
      await report.check(`${name}: Ctrl-C ends the programs, without unexpected warnings`, () => project.interrupt())
    }),
  )
})
