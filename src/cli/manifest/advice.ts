/** What `nitrostate service manifest` tells its user: what will differ from a runner, and the commands that follow. */
import { join } from 'node:path'
import type { Invitation } from '../../../base/index.ts'
import { isLoopback, parseAddress } from '../../../net/index.ts'
import { folderWarnings, workspaceWarnings } from '../../platform/runner/sources/index.ts'
import { shellLine } from '../../server/index.ts'
import { inviteSecretOf, settingsSecretOf } from './container.ts'
import type { Deployable } from './container.ts'
import { secretNames } from './project.ts'
import type { Project } from './project.ts'

export async function warningsOf(
  service: Project & Deployable,
  hasImage: boolean,
  invitation: Invitation | undefined,
): Promise<readonly string[]> {
  const { image, wanted, listing, manifest, rules } = service
  const warnings = [
    ...(await folderWarnings(listing, 'put variables into "env" of nitrostate.json, secret ones as "config:PATH"')),
    ...workspaceWarnings(manifest, rules),
  ]
  if (!hasImage)
    warnings.push(
      `pods will pull docker.io/library/${image}, which is not yours; name your image with --image and --force`,
    )
  if (wanted.domain !== undefined)
    warnings.push(`the gateway serves websites only from runners; lead ${wanted.domain} to the Service with an Ingress`)
  if (invitation?.endpoints.every((one) => isLoopback(parseAddress(one).host)) === true)
    warnings.push('the invite has only loopback addresses, at which no pod reaches the cluster')
  return warnings
}

export interface Places {
  readonly folder: string
  /** Where the files were written. */
  readonly directory: string
  readonly hasSecret: boolean
}

/** Lines for a shell. */
export function stepsOf(service: Deployable, { folder, directory, hasSecret }: Places, invocation: string): string[] {
  const { name, namespace = 'default', image, spec } = service
  const create = (secret: string, values: readonly string[]): string =>
    `kubectl create secret generic ${secret}${values.map((one) => ` --from-literal=${one}`).join('')}`
  const invite = `invite="$(${invocation} invite --service ${namespace}/${name} -o value)"`
  // The shell refuses an unset variable. An empty address would silently leave an app's data in the cluster.
  const settings = secretNames(spec.env).map((one) => `${one}="\${${one}:?}"`)
  const secrets = secretNames(spec.installEnv).map((one) => ` --secret id=${one}`)
  return [
    `docker build${secrets.join('')} ${shellLine(['-f', join(directory, 'Dockerfile'), '-t', image, folder])}`,
    `docker push ${image}`,
    ...(hasSecret ? [] : [create(inviteSecretOf(name), [invite])]),
    ...(settings.length === 0 ? [] : [create(settingsSecretOf(name), settings)]),
    shellLine([
      'kubectl',
      'apply',
      ...[...(hasSecret ? ['secret.yaml'] : []), 'kubernetes.yaml'].flatMap((file) => ['-f', join(directory, file)]),
    ]),
  ]
}
