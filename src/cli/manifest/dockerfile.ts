/** The Dockerfile of a service. It leaves installing and building to `nitrostate service build`. */
import { secretNames } from './project.ts'
import type { Project } from './project.ts'

/** The user of the base image. */
export const imageUser = 10_001
export const startScript = '/app/start'

/**
 * Keeps what no build needs away from Docker. `service build` leaves out more. `secret` is the path of the Secret's file
 * from the service's folder.
 */
export function dockerignoreOf(secret: string): string {
  return `**/node_modules\n**/.git\n**/.env\n**/.env.*\n**/.env-*\n**/.env_*\n**/.envrc\n${secret.startsWith('../') ? '' : `${secret}\n`}`
}

export function dockerfileOf({ spec }: Project): string {
  const secrets = secretNames(spec.installEnv).map((name) => `type=secret,id=${name},env=${name},required=true`)
  // Mounts keep the folder's other files, the caches and the secrets out of the image.
  const mounts = ['type=bind,target=/source', 'type=cache,target=/root', ...secrets]
  const corepack = ['ENV COREPACK_HOME=/usr/local/share/corepack', 'RUN corepack enable']
  const owner = `${imageUser}:${imageUser}`
  const lines = [
    // BuildKit before 0.16 has no secrets in variables, unless it fetches a newer syntax.
    ...(secrets.length === 0 ? [] : ['# syntax=docker/dockerfile:1']),
    '# The base is the image of docs/deploy/docker in the package nitrostate.',
    'ARG BASE=nitrostate',
    'FROM $BASE',
    'USER root',
    ...(spec.source.packageManager === undefined ? [] : corepack),
    `RUN${mounts.map((one) => ` --mount=${one} \\\n`).join('   ')}    nitrostate service build /source /app && chown -R ${owner} /app`,
    `USER ${owner}`,
    'ENV HOME=/tmp',
    'ENTRYPOINT []',
    `CMD ["${startScript}"]`,
  ]
  return `${lines.join('\n')}\n`
}
