/** Tests draws in a new project, before and after installing the optional dependency that the CLI asks for. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Project } from './project.ts'

const verifying = `import { verifyDraw } from 'nitrostate/draws'
const [key, draw] = process.argv.slice(2)
console.log(verifyDraw(key, 'lottery/7', JSON.parse(draw)))
`

/** Leaves `@noble/curves` installed. */
export function checkDraws(report: Report, project: Project): Promise<void> {
  return project.runDev(async (endpoints) => {
    const draw = (...words: string[]): Promise<string> =>
      project.run('npx', 'nitrostate', 'draw', ...words, '--endpoints', endpoints)
    let wanted = ''
    await report.check('without @noble/curves, draw says what to install', async () => {
      const said = await draw('lottery/7').catch(String)
      wanted = /ended with 5:[^]*^hint: .*?"npm install (@noble\/curves[^"]*)"/m.exec(said)?.[1] ?? ''
      expect(wanted !== '', said)
    })
    await report.check('after that line, the same servers draw, and nitrostate/draws accepts it', async () => {
      await project.install(wanted)
      writeFileSync(join(project.directory, 'verify.mjs'), verifying)
      const drawn = await draw('lottery/7', '-o', 'json')
      const answer = await project.run(process.execPath, 'verify.mjs', (await draw('--key')).trim(), drawn)
      expect(answer.trim() === 'true', `verifyDraw says ${answer}`)
    })
  }, '--no-services')
}
