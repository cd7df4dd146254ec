/** Finds the member that `--data-dir` stands for. */
import { type DirectoryOwner, ownersIn } from '../node/index.ts'
import type { CliContext } from './context.ts'

const connectTimeoutMs = 3_000

/** Of several replicas under `dataDir`, it takes one that runs. */
export async function ownerIn(context: CliContext, dataDir: string): Promise<DirectoryOwner> {
  const owners = await ownersIn(dataDir)
  if (owners.login.endpoints.length > 1) {
    const client = await context.connect({ ...owners.login, connectTimeoutMs, failFast: true }).catch(() => undefined)
    await client?.close()
  }
  return owners.reached()
}
