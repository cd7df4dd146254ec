/** Implements `nitrostate service manifest`: works out all files, and then writes them. */
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { NitroError, decodeInvite, encodeInvite, messageOf } from '../../../base/index.ts'
import { checkServiceId } from '../../platform/runner/deploy/index.ts'
import { homePath } from '../../server/index.ts'
import { escapeText } from '../bytes-text.ts'
import { note, type CliContext } from '../context.ts'
import { inviteText } from '../identity.ts'
import { serviceNameFrom } from '../run/settings.ts'
import { stepsOf, warningsOf } from './advice.ts'
import { dockerfileOf, dockerignoreOf } from './dockerfile.ts'
import { objectsOf, secretOf } from './kubernetes.ts'
import { readProject } from './project.ts'
import { yamlDocuments } from './yaml.ts'

export interface ManifestFlags {
  readonly name?: string
  readonly namespace?: string
  readonly image?: string
  readonly invite?: string
  readonly dir?: string
  readonly force?: true
}

const secretFile = 'secret.yaml'

/** Throws `InvalidArgument` and `InviteInvalid` before it has written anything, and `DirectoryUnusable`. */
export async function writeManifests(context: CliContext, folder: string, flags: ManifestFlags): Promise<void> {
  const project = await readProject(folder)
  const name = flags.name ?? project.givenName ?? serviceNameFrom(project.name)
  const { namespace, image = name } = flags
  checkServiceId({ namespace: namespace ?? 'default', name })
  const invitation = flags.invite === undefined ? undefined : decodeInvite(await inviteText(context, flags.invite))
  const service = { ...project, name, namespace, image }
  const directory = flags.dir === undefined ? join(folder, 'deploy') : homePath(flags.dir)
  const files = {
    Dockerfile: dockerfileOf(project),
    'Dockerfile.dockerignore': dockerignoreOf(relative(folder, join(directory, secretFile))),
    'kubernetes.yaml': yamlDocuments(objectsOf(service)),
    ...(invitation && { [secretFile]: yamlDocuments([secretOf(name, encodeInvite(invitation))]) }),
  }
  const warnings = await warningsOf(service, flags.image !== undefined, invitation)
  try {
    if (flags.force !== true) await refuseChanges(directory, files)
    await writeAll(directory, files)
  } catch (error) {
    if (error instanceof NitroError) throw error
    throw new NitroError('DirectoryUnusable', `cannot write into ${directory}: ${messageOf(error)}`, { cause: error })
  }
  for (const warning of warnings) await note(context, escapeText(`warning: ${warning}`))
  const steps = stepsOf(service, { folder, directory, hasSecret: invitation !== undefined }, context.invocation)
  await note(context, `Wrote ${Object.keys(files).join(', ')} into ${escapeText(directory)}. Next:\n`)
  await note(context, steps.map((step) => `  ${step}\n`).join(''))
  await note(context, 'The image builds on the image nitrostate; see docs/deploy/docker in the package.')
}

async function textAt(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

/** The user may have edited the files. */
async function refuseChanges(directory: string, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [file, text] of Object.entries(files)) {
    const existing = (await textAt(join(directory, file))) ?? text
    if (existing === text) continue
    const remedy = 'replace it with --force, or name another folder with --dir'
    throw new NitroError('InvalidArgument', `${join(directory, file)} exists with other content: ${remedy}`)
  }
}

async function writeAll(directory: string, files: Readonly<Record<string, string>>): Promise<void> {
  await mkdir(directory, { recursive: true })
  if (secretFile in files) await ignoreSecret(join(directory, '.gitignore'))
  for (const [file, text] of Object.entries(files)) {
    // A new file, so that a full disk leaves the old one whole, and the Secret never has the mode of an earlier file.
    const draft = join(directory, `${file}.new`)
    try {
      await rm(draft, { force: true })
      await writeFile(draft, text, { flag: 'wx', mode: file === secretFile ? 0o600 : 0o666 })
      await rename(draft, join(directory, file))
    } finally {
      await rm(draft, { force: true })
    }
  }
}

/** Keeps the invite out of git, and so out of releases and images. */
async function ignoreSecret(path: string): Promise<void> {
  const before = (await textAt(path)) ?? ''
  if (before.split(/\r?\n/).includes(`/${secretFile}`)) return
  await writeFile(path, `${before === '' || before.endsWith('\n') ? '' : '\n'}/${secretFile}\n`, { flag: 'a' })
}
