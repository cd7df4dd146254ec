/** Express with helmet's defaults, a session cookie and a login form, in Chromium. */
import type { Browser } from 'playwright-core'
import { expect } from '../harness/index.ts'
import { hostedPart, startBrowser } from './hosting.ts'

const form = (action: string): string =>
  `<form method="post" action="${action}"><input name="user" value="Ada"><button>Log in</button></form>`

const server = `const express = require('express')
const session = require('express-session')
const { default: helmet } = require('helmet')

const app = express()
// The default content security policy makes a browser post by HTTPS, except to localhost.
app.use(process.env.PLAIN_HTTP ? helmet({ contentSecurityPolicy: false }) : helmet())
app.use(session({ secret: 'of this test', resave: false, saveUninitialized: false }))
app.get('/', (request, response) => {
  if (request.session.user) response.type('text').send('Hello ' + request.session.user)
  else response.send('${form('/login')}')
})
app.post('/login', express.urlencoded(), (request, response) => {
  request.session.user = request.body.user
  request.session.save(() => response.redirect('/'))
})
app.listen(process.env.PORT)`

/** Submits the website's own form as a new visitor, or the form of a page that has no origin. */
async function expectLogin(browser: Browser, url: string, by: 'own' | 'foreign', wanted: string): Promise<void> {
  await using page = await browser.newPage()
  await (by === 'own' ? page.goto(url) : page.setContent(form(`${url}/login`)))
  await page.click('button')
  const text = await page.textContent('pre')
  expect(text?.includes(wanted) === true, `the page says ${text}`)
}

export const express = hostedPart('express', async (report, hosting) => {
  const dependencies = { express: '5.3.0', 'express-session': '1.19.0', helmet: '9.0.0' }
  hosting.project('shop', { 'package.json': { dependencies }, 'app.js': server })
  await hosting.start()
  await using browser = await startBrowser()
  for (const [domain, plain] of [
    ['shop.localhost', ''],
    ['shop.example', 'yes'],
  ] as const) {
    const url = hosting.urlOf(domain)
    await hosting.deploy(`shop --domain ${domain} --env PLAIN_HTTP=${plain}`)
    await report.check(`a visitor logs in at ${domain}`, () => expectLogin(browser, url, 'own', 'Hello Ada'))
    await report.check('the form of another page is refused, and told the option', () =>
      expectLogin(browser, url, 'foreign', '--cross-site'),
    )
  }
  await report.check('with --cross-site it arrives', async () => {
    await hosting.fixture.ok('service update shop --cross-site')
    await expectLogin(browser, hosting.urlOf('shop.example'), 'foreign', 'Hello Ada')
  })
})
