/** Page scripts, as text, that try the ways in which a web page can send a request to another origin. */

/** Makes every attempt at each of `servers`, and then reports the list of attempts to the page's own server. */
export const attempts = `
const all = []
const hidden = (name, more = {}) => {
  const element = Object.assign(document.createElement(name), more)
  element.style.display = 'none'
  document.body.append(element)
  return element
}
const attempt = (name, run) => {
  all.push(name)
  try { Promise.resolve(run()).catch(() => undefined) } catch { }
}
const form = (action, enctype, target) => {
  const one = hidden('form', { method: 'post', action, enctype, target })
  one.append(Object.assign(document.createElement('input'), { name: '{"name":"', value: 'x"}' }))
  return one
}
for (const server of servers) {
  const to = (via) => server + '/victim/read?via=' + via
  const write = (via) => server + '/victim/write?via=' + via
  attempt('image', () => hidden('img', { src: to('image') }))
  attempt('script', () => hidden('script', { src: to('script') }))
  attempt('style', () => hidden('link', { rel: 'stylesheet', href: to('style') }))
  attempt('frame', () => hidden('iframe', { src: to('frame') }))
  attempt('video', () => hidden('video', { src: to('video'), preload: 'auto' }))
  attempt('window', () => window.open(to('window')))
  for (const type of ['application/x-www-form-urlencoded', 'multipart/form-data', 'text/plain']) {
    const target = 'frame' + all.length
    hidden('iframe', { name: target })
    attempt('form ' + type, () => form(write('form'), type, target).submit())
    const inner = '<form method=post enctype="' + type + '" action="' + write('sandbox') + '"><input name=a></form>'
    const submit = '<script>document.forms[0].submit()</scr' + 'ipt>'
    const sandboxed = document.createElement('iframe')
    sandboxed.setAttribute('sandbox', 'allow-scripts allow-forms')
    sandboxed.srcdoc = inner + submit
    attempt('sandboxed form ' + type, () => document.body.append(sandboxed))
    const simple = { method: 'POST', mode: 'no-cors', body: '{}', headers: { 'content-type': type } }
    attempt('fetch without CORS ' + type, () => fetch(write('no-cors'), simple))
  }
  attempt('fetch to read', () => fetch(to('fetch')))
  attempt('fetch to read without CORS', () => fetch(to('no-cors'), { mode: 'no-cors', referrerPolicy: 'no-referrer' }))
  attempt('fetch of JSON', () => fetch(write('fetch'), { method: 'POST', body: '{}', headers: { 'content-type': 'application/json' } }))
  attempt('beacon', () => navigator.sendBeacon(write('beacon'), '{}'))
  attempt('events', () => new EventSource(to('events')))
  attempt('WebSocket', () => new WebSocket(to('socket').replace('http', 'ws')))
}
setTimeout(() => fetch('/result', { method: 'POST', body: JSON.stringify(all) }), 4000)
`

/** The script of a page with a listed origin: it makes a call and reads the response. */
export const listedCall = `
const headers = { 'content-type': 'application/json', 'x-own': '1' }
fetch(servers[0] + '/victim/write', { method: 'POST', body: '{"name":"Ada"}', headers })
  .then((response) => response.json(), (error) => String(error))
  .then((answer) => fetch('/result', { method: 'POST', body: JSON.stringify(answer) }))
`
