/** Waits for the end of a shortage of file descriptors, which the application around a node can cause at any time. */
import { closeSync, openSync } from 'node:fs'
import { isError } from '../../../base/index.ts'

const pauseMs = 50
const attemptsMax = 10_000 / pauseMs

export function isShortage(error: unknown): boolean {
  return isError(error) && 'code' in error && (error.code === 'EMFILE' || error.code === 'ENFILE')
}

/** Repeats a call while it finds no descriptor, for ten seconds. Throws the system's errors. */
export async function withDescriptors<T>(run: () => T | Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await run()
    } catch (error) {
      if (!isShortage(error) || attempt === attemptsMax) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
  }
}

/** Waits likewise until `count` descriptors are free, before a call that cannot be repeated. */
export function waitForDescriptors(count: number): Promise<void> {
  return withDescriptors(() => {
    const opened: number[] = []
    try {
      while (opened.length < count) opened.push(openSync('/dev/null', 'r'))
    } catch (error) {
      if (isShortage(error)) throw error
    } finally {
      for (const descriptor of opened) closeSync(descriptor)
    }
  })
}
