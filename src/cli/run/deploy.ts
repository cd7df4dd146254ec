/** Implements `nitrostate run`: packs the code and deploys it as a release, once or, with `--watch`, on every save. */
import { NitroError, isNitroError } from '../../../base/index.ts'
import { checkServiceId, deploy, readService, settingNames } from '../../platform/runner/deploy/index.ts'
import { isFolder, openCode, usesServices } from '../../platform/runner/sources/index.ts'
import type { Code } from '../../platform/runner/sources/index.ts'
import { escapeText } from '../bytes-text.ts'
import { note, type CliContext } from '../context.ts'
import { errorText } from '../failure.ts'
import { showProgress } from '../progress.ts'
import { readSettings, serviceNameFrom, settingsOf } from './settings.ts'
import type { SettingFlags, Settings } from './settings.ts'
import type { DeployScope } from './scope.ts'
import { reportRollout } from './rollout-progress.ts'
import { SaveWatcher } from './save-watcher.ts'

export interface RunRequest {
  /** A folder, a repository or a package. */
  readonly source: string
  readonly flags: SettingFlags
  /** The start command. Empty to use the code's own default; undefined if the command line does not specify one. */
  readonly command: readonly string[] | undefined
  readonly waits: boolean
}

/** Deploys a release and reports its rollout. */
export async function runOnce(context: CliContext, scope: DeployScope, request: RunRequest): Promise<void> {
  await release(context, scope, request, await prepareRelease(request, scope))
}

/** The packed code and its settings. Fetched sources have already been removed from the disk. */
interface PreparedRelease extends Pick<Code, 'packed' | 'summary' | 'warnings'> {
  readonly settings: Settings & { readonly name: string }
  /** The inferred kind, used only if the service is new. */
  readonly guess: 'app' | 'port' | undefined
}

async function prepareRelease(
  { source: typed, flags, command }: RunRequest,
  { signal }: DeployScope,
): Promise<PreparedRelease> {
  const code = await openCode(typed, signal)
  try {
    const file = await readSettings(code.directory)
    const given = settingsOf(flags, file)
    const fromFlags = settingNames({ ...settingsOf(flags), command })
    const fromFile = settingNames(file).filter((one) => !fromFlags.includes(one))
    const name = given.name ?? serviceNameFrom(code.name)
    const settings = { ...given, name, source: code.source, running: true, command: command ?? given.command, fromFile }
    const guess = given.kind === undefined ? ((await usesServices(code)) ? 'app' : 'port') : undefined
    return { packed: code.packed, summary: code.summary, warnings: code.warnings, settings, guess }
  } finally {
    await code.close()
  }
}

/** `shown` has the warnings and hints of earlier releases of this command, which are not repeated. */
async function release(
  context: CliContext,
  scope: DeployScope,
  { waits }: RunRequest,
  { packed, summary, warnings, settings, guess }: PreparedRelease,
  shown = new Set<string>(),
): Promise<void> {
  const { namespace, by } = scope
  const service = { namespace, name: settings.name }
  checkServiceId(service)
  const noteOnce = async (line: string): Promise<void> => {
    if (!shown.has(line)) await note(context, escapeText(line))
    shown.add(line)
  }
  for (const warning of warnings) await noteOnce(`warning: ${warning}`)
  const isNew = guess !== undefined && (await readService(scope.client.store, service)).revision === 0
  if (isNew && guess === 'port')
    await note(context, `${service.name} is assumed to be a program that listens on PORT; use --kind to change that.`)
  let sentKb = 0
  const sent = (bytes: number): void => {
    sentKb = Math.ceil(bytes / 1000)
  }
  const progress = showProgress(context, 'uploads kB', () => sentKb, Math.ceil((packed?.bytes.length ?? 0) / 1000))
  const change = isNew ? { ...settings, kind: guess } : settings
  const written = deploy(scope, service, change, { by, packed, sent })
  await Promise.allSettled([written])
  await progress.stop()
  const deployed = await written
  await reportRollout(context, scope, deployed, { summary, waits })
  if (scope.output === 'table' && deployed.spec.env['NODE_ENV'] === undefined)
    await noteOnce('hint: NODE_ENV is not set, so many packages run in development mode; add --env NODE_ENV=production')
}

/**
 * Deploys a release on every save, until the signal aborts. A save that changes something cancels the wait for the
 * previous release.
 */
export async function runAtEachSave(
  context: CliContext,
  scope: DeployScope & { readonly signal: AbortSignal },
  request: RunRequest,
): Promise<void> {
  if (!(await isFolder(request.source)))
    throw new NitroError('InvalidArgument', `--watch needs a folder, and ${request.source} is none`)
  const saves = new SaveWatcher(context, request.source, scope.signal)
  const report = async (error: unknown): Promise<void> => {
    if (isNitroError(error)) await context.stderr.write(errorText(error, context.invocation, { words: ['run'] }))
    else if (!(error instanceof DOMException)) throw error
  }
  const shown = new Set<string>()
  let last = ''
  let cancel = new AbortController()
  let inFlight = Promise.resolve()
  try {
    do {
      try {
        await saves.rescan()
        const found = await prepareRelease(request, scope)
        if (JSON.stringify(found.settings) === last) continue
        if (last === '')
          await note(
            context,
            `Each save in ${request.source} makes a release. Ctrl-C ends this, and the service goes on.`,
          )
        last = JSON.stringify(found.settings)
        cancel.abort()
        await inFlight
        cancel = new AbortController()
        inFlight = release(context, { ...scope, signal: cancel.signal }, request, found, shown).catch(report)
      } catch (error) {
        // A failure on the first pass ends the command, because a mistake in the command line would recur on every
        // save.
        if (last === '') throw error
        await report(error)
      }
    } while (await saves.next())
  } finally {
    saves.close()
    cancel.abort()
    await inFlight
  }
}
