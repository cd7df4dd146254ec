/// <reference lib="dom" />
/**
 * The service worker of the notes example. It caches the page's files so that it opens offline. The notes themselves
 * are stored by `connect`; see page.ts.
 */
interface WorkerEvent extends Event {
  readonly request: Request
  waitUntil(work: Promise<unknown>): void
  respondWith(response: Promise<Response>): void
}
const on = addEventListener as (name: 'install' | 'fetch', run: (event: WorkerEvent) => void) => void
const files = ['/', '/page.css', '/page.js']

on('install', (event) => event.waitUntil(caches.open('page').then((cache) => cache.addAll(files))))
on('fetch', (event) => event.respondWith(newest(event.request)))

async function newest(request: Request): Promise<Response> {
  try {
    const response = await fetch(request)
    if (response.ok) await (await caches.open('page')).put(request, response.clone())
    return response
  } catch {
    return (await caches.match(request)) ?? Response.error()
  }
}
