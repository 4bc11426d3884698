// Takes the manual's pictures from a demo that it starts: `node pictures.mjs ../../docs/ui`. MERIDIAN names the
// program, and CHROMIUM the browser.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { chromium } from 'playwright-core'

import { settled } from './stories/lib/places.mjs'
import { Story } from './stories/lib/story.mjs'
import { demo } from './stories/lib/world.mjs'

const dir = process.argv[2]
if (!dir) throw new Error('usage: node pictures.mjs DIR')

const executablePath = process.env.CHROMIUM ?? '/usr/bin/chromium'
const browser = await chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-lcd-text'] })
const world = await demo()
const s = new Story(browser, world, 'pictures', dir, { width: 1440, height: 900, scheme: 'light' })

/** Saves a picture of a path. Its name gives the theme. */
async function take(page, name, path, height, prepare) {
  await page.setViewportSize({ width: 1440, height })
  await page.emulateMedia({ colorScheme: name.endsWith('dark') ? 'dark' : 'light' })
  await page.goto(path)
  await settled(s, page)
  await prepare?.()
  await page.waitForTimeout(1500) // for charts and previews
  await page.screenshot({ path: join(dir, `${name}.png`) })
}

async function addReceiver() {
  const receiver = createServer((_, response) => response.end())
  await once(receiver.listen(0, '127.0.0.1').unref(), 'listening')

  const url = `http://127.0.0.1:${receiver.address().port}/`
  await s.put('PUT', '/notifications/on-call', { name: 'on-call', webhook: { url } })
}

async function atRest(page) {
  const steer = { failover: [{ pool: 'web-eu-central' }, { pool: 'web-us-east' }] }
  await s.put('PUT', '/services/api.example.com', { name: 'api.example.com', ttl: 5, steer })
  const changes = [{ putObject: { service: { name: 'www.example.com', ttl: 5, steer } } }]
  const { body: draft } = await s.put('POST', '/drafts', { title: 'Serve www from Europe first', changes })

  await take(page, 'draft-light', `/changes/drafts/${draft.id}`, 900)
  await take(page, 'records-light', '/zones/example.com', 760)
  await take(page, 'drain-light', '/?drain=region/us-east', 860, () => s.field(page, 'Reason').fill('new switches'))
  await s.put('DELETE', `/drafts/${draft.id}`)
}

async function inADrill(page) {
  const { body: drill } = await s.put('POST', '/drills', { outage: ['region/us-east'], hold: '15s', rto: '30s' })

  await take(page, 'drill-dark', `/drills/${drill.id}`, 860)
  await take(page, 'report-light', `/drills/${drill.id}`, 680, () =>
    page.getByRole('link', { name: 'View report' }).click({ timeout: 60_000 }),
  )
}

async function inAnOutage(page) {
  await world.faults('break', 'us-east')
  await page.waitForTimeout(20_000) // for the demo's clients to move

  await take(page, 'health-light', '/health', 760)
  await take(page, 'endpoint-light', '/health/web-us-east/a', 1150)
  await take(page, 'overview-light', '/', 1060)
}

try {
  const page = await s.login()
  await addReceiver()
  await atRest(page)
  await inADrill(page)
  await inAnOutage(page)
} finally {
  await browser.close()
  await world.stop()
}
