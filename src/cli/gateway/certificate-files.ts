/** Finds the certificates and keys in the directory of `--cert-dir`, by the names that common tools give them. */
import { readFile, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { decodeInput } from '../../text/index.ts'

export interface PairFiles {
  readonly certFile: string
  readonly keyFile: string
}

/**
 * Searches a directory and `depth` levels below it, and follows symbolic links. Throws if the directory cannot be
 * listed, and passes the errors of its entries to `skipped`.
 */
export async function findPairs(directory: string, skipped: (error: unknown) => void, depth = 1): Promise<PairFiles[]> {
  // Kubernetes keeps the versions of a secret in hidden directories, and links to the current one.
  const names = new Set((await readdir(directory)).filter((name) => !name.startsWith('.')).sort())
  const pairs: PairFiles[] = []
  for (const name of names) {
    const path = join(directory, name)
    try {
      const entry = await stat(path)
      if (entry.isDirectory() && depth > 0) pairs.push(...(await findPairs(path, skipped, depth - 1)))
      if (!entry.isFile()) continue
      const candidates = await certificateNames(name, path)
      // If a key lacks its certificate, loading the pair reports that.
      const certificate = candidates.find((one) => names.has(one)) ?? candidates[0]
      if (certificate !== undefined) pairs.push({ certFile: join(directory, certificate), keyFile: path })
    } catch (error) {
      skipped(error)
    }
  }
  return pairs
}

/** The names that the certificate of a key file may have, the best first. Empty if the file holds no key. */
async function certificateNames(name: string, path: string): Promise<readonly string[]> {
  if (name === 'privkey.pem') return ['fullchain.pem']
  if (name === 'key.pem') return ['fullchain.pem', 'cert.pem']
  const [, stem] = /^(.+)(?:\.key|[-.]key\.pem)$/.exec(name) ?? []
  if (stem !== undefined) return [`${stem}.crt`, `${stem}.pem`, 'fullchain.cer', `${stem}.cer`]
  if (!name.endsWith('.pem')) return []
  return (await decodeInput(await readFile(path), path)).includes('PRIVATE KEY-----') ? [name] : []
}

/** Whether both files are certainly gone, as opposed to unreadable. */
export async function isRemoved({ certFile, keyFile }: PairFiles): Promise<boolean> {
  const isMissing = (path: string): Promise<boolean> =>
    stat(path).then(
      () => false,
      (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
    )
  return (await isMissing(certFile)) && isMissing(keyFile)
}
