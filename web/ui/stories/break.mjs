import assert from 'node:assert/strict'

import { settled } from './lib/places.mjs'

/** A region breaks, and is healed: what the page that is always open shows of it. */
export default {
  title: 'a region breaks: map, regions and timeline', order: 3, variants: true, fresh: true,
  async run(s) {
    const page = await s.login()
    const us = page.locator('svg [role="link"][aria-label^="us-east"]')
    await s.go(page, '/', 'Overview')
    await s.sees(page.locator('svg [aria-label^="us-east"][aria-label$=": up"]'))
    await s.step('a service that is never probed is grey, not red', async () => {
      await s.put('PUT', '/pools/unprobed', { name: 'unprobed', region: 'eu-central', endpoints: [{ name: 'a', address: '127.0.2.9' }] })
      await s.put('PUT', '/services/unprobed.example.com', { name: 'unprobed.example.com', steer: { pool: 'unprobed' } })
      await s.sees(page.locator('.trouble', { hasText: 'unprobed.example.com is not monitored' }).locator('path[fill="var(--m-unknown)"]'))
      await s.put('DELETE', '/services/unprobed.example.com')
      await s.put('DELETE', '/pools/unprobed?force=true')
    })
    await s.step('the map, the regions and what is wrong follow, with nobody reloading', async () => {
      await s.world.faults('break', 'us-east')
      await s.sees(page.locator('svg [aria-label^="us-east"][aria-label$="down"]'), 30_000)
      await s.sees(page.getByRole('row', { name: /us-east/ }).getByText('0/1'))
      await s.sees(page.getByRole('heading', { name: /^us-east is down/ }))
      await s.sees(page.getByRole('table', { name: 'Regions' }).getByRole('row', { name: /us-east/ }).getByText('down', { exact: true }))
      await s.look(page, 'overview with a region down')
    })
    await s.step('health says who voted, and the timeline has the fall', async () => {
      await us.focus()
      await page.keyboard.press('Enter') // a marker leads to its region's endpoints
      await page.waitForURL(/\/health\?q=us-east/)
      await page.getByRole('link', { name: 'a (127.0.1.1)' }).click()
      await s.sees(page.getByRole('heading', { level: 1, name: 'a (127.0.1.1)' }))
      await page.getByText('1 h', { exact: true }).click()
      await s.until('the timeline has a change', async () => {
        const label = await page.getByRole('img', { name: /^Health from/ }).getAttribute('aria-label')
        if (!/: [1-9]\d* change/.test(label)) throw new Error(label)
      }, 40_000)
      await page.getByText(/\d+ changes?$/).click()
      await s.until('two of three voted that it is down', async () => {
        const voters = await page.locator('details li', { hasText: /: down \(last error: / }).count()
        if (voters < 2) throw new Error(`${voters} did`)
      })
    })
    await s.step('a probe now says why', async () => {
      await page.getByRole('button', { name: 'Probe now' }).click()
      await s.sees(page.getByText('failed', { exact: true }))
      await s.axe(page, 'endpoint that is down')
    })
    await s.step('a dialog outlasts the problem whose button opened it', async () => {
      await s.go(page, '/', 'Overview')
      const box = await s.open(page, page.getByRole('region', { name: 'Your users' }).getByRole('button', { name: /^Fail over/ }))
      await box.getByLabel('Reason').fill('fire')

      await s.world.faults('heal', 'us-east')
      await s.sees(page.locator('.users h2', { hasText: 'Your service is up' }), 60_000)
      assert.equal(await box.getByLabel('Reason').inputValue(), 'fire')
      await s.look(page, 'dialog after the recovery')

      await box.getByRole('button', { name: 'Cancel' }).click()
      await s.gone(box)
      await page.waitForFunction(() => document.activeElement?.id === 'content')
    })
    await s.step('healed, it comes back', async () => {
      await s.sees(page.locator('svg [aria-label^="us-east"][aria-label$=": up"]'), 60_000)
      await s.sees(page.getByRole('heading', { name: 'Your service is up' }))
      if (await us.count() !== 1) throw new Error('the marker of us-east is not alone')
    })
    await s.step('the probe from another vantage succeeds, with where its time went', async () => {
      await s.go(page, '/health/web-us-east/a', 'a (127.0.1.1)')
      await s.sees(page.getByRole('img', { name: /^Health from/ }))
      await settled(s, page) // the history moves the field when it arrives
      await s.choose(page, s.field(page, 'From'), 'ns2')
      await page.getByRole('button', { name: 'Probe now' }).click()
      await s.sees(page.getByText('succeeded', { exact: true }))
      await s.sees(page.getByText('first byte'))
    })
  },
}
