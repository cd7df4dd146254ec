/**
 * Tests installing the package into empty folders with the local npm, from a git URL and from a packed file. Both are
 * made from a fresh clone that was never built, so uncommitted changes are not tested.
 *
 * NODES lists the Node binaries that run the examples, separated by colons. Default: the one that runs this script.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, readdirSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, main, root } from './harness/index.ts'
import { runExamples } from './install/examples.ts'
import { brokenLinks, danglingMaps, missingTargets } from './install/content.ts'
import { checkDraws } from './install/draws.ts'
import { Project } from './install/project.ts'
import { runReplicas } from './install/replicas.ts'
import { checkTypes } from './install/types.ts'

/** All files of an installed package, in order. */
function filesOf({ installed }: Project): string[] {
  return readdirSync(installed, { recursive: true, withFileTypes: true })
    .flatMap((entry) => (entry.isFile() ? [join(entry.parentPath, entry.name).slice(installed.length + 1)] : []))
    .toSorted()
}

await main('install', async ({ report, directory }) => {
  const clone = join(directory, 'clone')
  execFileSync('git', ['clone', '-q', root, clone])
  const git = new Project(join(directory, 'from-git'))
  const packed = new Project(join(directory, 'from-file'))

  report.section('npm install')
  await report.check('a git URL gives a package whose command runs a cluster', async () => {
    await git.install(`git+file://${clone}`)
    await git.runDev()
  })
  await report.check('a file packed in a clone without a build does, too, and has the same files', async () => {
    const file = await new Project(clone).pack(directory)
    const { size } = statSync(file)
    await packed.install(file)
    await packed.runDev()
    expect(filesOf(packed).join('\n') === filesOf(git).join('\n'), 'the two packages have different files')
    return `${size} bytes`
  })
  await report.check('pages lead to pages that are installed with them', () => {
    const broken = brokenLinks(packed.installed, filesOf(packed))
    expect(broken.length === 0, broken.join('\n'))
  })
  await report.check('no file names a map that is not there', () => {
    const dangling = danglingMaps(packed.installed, filesOf(packed))
    expect(dangling.length === 0, dangling.join('\n'))
  })
  await report.check('every export condition leads to a file that is installed', () => {
    const missing = missingTargets(packed.installed, filesOf(packed))
    expect(missing.length === 0, missing.join('\n'))
  })
  await report.check('the declaration of openNode has its comment', () => {
    const read = (file: string): string => readFileSync(join(packed.installed, file), 'utf8')
    const commented = /\*\/\nexport declare function openNode\b/
    const declaration = filesOf(packed).find((file) => file.endsWith('.d.ts') && commented.test(read(file)))
    expect(declaration !== undefined, 'no declaration of openNode has a comment')
    return declaration
  })
  await report.check('dist has no package.json', () => {
    const manifests = filesOf(packed).filter((file) => /^dist\/(?:.*\/)?package\.json$/.test(file))
    expect(manifests.length === 0, manifests.join('\n'))
  })

  report.section('types of all exports under tsc --strict, without skipLibCheck')
  await checkTypes(report, packed)

  report.section('draws on the servers of nitrostate dev')
  await checkDraws(report, packed)

  report.section('programs of README.md and the manual, as written')
  const nodes = (process.env['NODES'] ?? process.execPath).split(':')
  await runExamples(report, packed, nodes)
  for (const project of [packed, git]) {
    report.section(`clusters of the package in ${basename(project.directory)}`)
    await runReplicas(report, project, nodes)
    for (const node of nodes) {
      const version = (await project.run(node, '--version')).trim()
      await report.check(`Node ${version} runs nitrostate dev`, () => new Project(project.directory, node).runDev())
    }
  }
})
