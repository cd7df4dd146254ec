/** The names that follow from those of a stream and a group, and their inverses. */

export const deadLettersName = (stream: string, group: string): string => `${stream}.dead.${group}`

/** The stream and the group whose dead letters a stream has; undefined if it is not named like such a stream. */
export function originOf(name: string): { readonly stream: string; readonly group: string } | undefined {
  const [, stream, group] = /^(.+)\.dead\.(.+)$/s.exec(name) ?? []
  return stream === undefined || group === undefined ? undefined : { stream, group }
}

/** What the assignments of all groups of a stream begin with. The name is without its namespace. */
export const assignmentsPrefix = (stream: string): string => `streams/${stream}/`

/** The assignment by which a group's consumers share the partitions. `number` is the stream's unique id. */
export function assignmentName(stream: string, group: string, number: number): string {
  return `${assignmentsPrefix(stream)}${group}/${number}/`
}

export const isConsumerAssignment = (name: string): boolean => /^streams\/[^/]+\/[^/]+\/\d+\/$/.test(name)
