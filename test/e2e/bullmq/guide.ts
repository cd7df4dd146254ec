/** The guide's program, on one node. */
import { type Report, expect } from '../harness/index.ts'
import { Project, stop } from './project.ts'

export async function guide(report: Report, directory: string): Promise<void> {
  await using project = await Project.make(directory)
  await report.check(
    'the program runs its job and shuts down, also on its old data, and never calls Redis',
    async () => {
      for (let run = 0; run < 2; run++) {
        const child = project.start('replica/main.ts')
        await child.wrote(/sent to/)
        await stop(child)
        expect(child.out === 'sent to ada@example.org\n', child.out)
      }
      expect(project.decoy.connections === 0, 'it has connected to the address of Redis')
    },
  )
}
