/** Starts the programs of `apps/` with the identities of services. They run for the whole soak. */
import { join } from 'node:path'
import { AppProcess, compileApps } from '../service/app-process.ts'
import type { SecureCluster } from '../trust/secure-cluster.ts'
import { documentKey } from './documents.ts'

export interface Apps {
  readonly services: readonly AppProcess[]
  /** The editors have a process of their own, so that the memory of open documents is measured apart from other clients. */
  readonly editors: AppProcess
}

export async function startApps(
  { owner, asOwner, directory }: SecureCluster,
  environment: Readonly<Record<string, string>>,
  load: number,
): Promise<Apps> {
  await compileApps(new URL('apps', import.meta.url))
  const start = async (name: string, ...args: string[]): Promise<AppProcess> => {
    const invite = await owner.invite(`invite --service default/${name} ${asOwner}`)
    const app = new AppProcess(`soak-${name}`, {
      args,
      directory: join(directory, name),
      environment: { ...environment, NITROSTATE_INVITE: invite },
    })
    await app.prints(/ready/)
    return app
  }
  const [editors, ...services] = await Promise.all([
    start('editors', documentKey, String(load)),
    start('orders'),
    start('orders'),
  ])
  return { services, editors }
}
