/** The overview says first whether users are all right, Health lists failures first, and the map shows who is hurt. */
import assert from 'node:assert/strict'

/** What overlaps on the map or leaves it, and the figures on the page that are cut off. */
function flaws() {
  const found = []
  const map = document.querySelector('svg[aria-label^="World map"]')
  const frame = map.getBoundingClientRect()
  const boxes = (selector) =>
    [...map.querySelectorAll(selector)].map((el) => [el.textContent || 'a marker', el.getBoundingClientRect()])
  const labels = boxes('text')
  for (const [name, a] of labels) {
    if (a.left < frame.left || a.right > frame.right) found.push(`${name} leaves the map`)
    for (const [other, b] of [...labels, ...boxes('circle')]) {
      if (a !== b && a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1)
        found.push(`${name} overlaps ${other}`)
    }
  }
  if (labels.length < 3) found.push(`the map has only ${labels.length} labels`)
  for (const el of document.querySelectorAll('[role=cell], .legend span')) {
    if (/\d/.test(el.textContent) && el.clientWidth > 0 && el.scrollWidth > el.clientWidth + 1)
      found.push(`"${el.textContent}" is cut off`)
  }
  return found
}

export default {
  title: 'the overview and Health put failures first, and the map shows them',
  variants: true,
  fresh: true,
  async run(s) {
    const page = await s.login()
    const users = page.getByRole('region', { name: 'Your users' })
    const pool = (name, region, more) =>
      s.put('PUT', `/pools/${name}`, { name, region, endpoints: [{ name: 'a', address: '127.0.2.9' }], ...more })
    const service = (name, steer, more) => s.put('PUT', `/services/${name}`, { name, steer, ...more })
    const state = (table, row, word) =>
      s.sees(page.getByRole('table', { name: table }).getByRole('row', { name: row }).getByText(word, { exact: true }))

    await s.step('the first thing on the overview is that the service is up', async () => {
      await s.go(page, '/', 'Overview')
      await s.sees(users.getByRole('heading', { name: 'Your service is up' }))
      assert.equal(await page.getByRole('heading', { level: 2 }).first().innerText(), 'Your service is up')
      assert.equal(await page.locator('[data-broken]').count(), 0)
      await s.look(page, 'all up')
    })
    await s.step('an endpoint without a monitor is neither degraded nor said to be up', async () => {
      await pool('sorry', 'eu-central')
      await service('static.example.com', { pool: 'sorry' })
      await s.sees(users.getByText('1 service is not monitored'))
      await s.sees(page.locator('.trouble', { hasText: 'static.example.com is not monitored' }))
      await state('Regions', /eu-central/, 'up')
      await s.go(page, '/services', 'Services')
      await state('Services', /static/, 'not monitored')
      await s.sees(page.getByText('Not up (0)'))
      await s.put('DELETE', '/services/static.example.com')
    })
    await s.step('a service with only an inside, whose pool has no region, lists its server', async () => {
      await pool('office')
      await service('wiki.example.com', undefined, { inside: { sources: ['10.0.0.0/8'], steer: { pool: 'office' } } })
      await s.go(page, '/services/wiki.example.com', 'wiki.example.com')
      await s.sees(page.getByRole('table', { name: 'Servers' }).getByText('127.0.2.9'))
      await s.put('DELETE', '/services/wiki.example.com')
      await s.put('DELETE', '/pools/office?force=true')
    })
    await s.step('services that are down or on their last resort come before the region that failed', async () => {
      await service('api.example.com', { pool: 'web-us-east' })
      await service('shop.example.com', { pool: 'web-us-east' }, { lastResort: { pool: 'sorry' } })
      await s.go(page, '/', 'Overview')
      await s.world.faults('break', 'us-east')
      await s.sees(users.getByRole('heading', { name: 'api.example.com is down' }), 60_000)
      await s.sees(page.locator('.trouble', { hasText: 'shop.example.com is on the last resort' }))
      const region = page.locator('.trouble', { hasText: 'us-east is down' })
      await s.sees(region)
      assert.ok((await users.boundingBox()).y < (await region.boundingBox()).y)
      await s.look(page, 'services down')
    })
    await s.step('the map marks the countries that a dead region serves, and no others', async () => {
      await users.getByRole('link', { name: 'api.example.com' }).click()
      await s.sees(page.getByText('down', { exact: true }).first())
      await s.sees(page.getByRole('heading', { name: 'Traffic by region' }))
      assert.equal(await page.locator('svg[aria-label^="World map"]').count(), 0, 'location does not matter to it')
      await s.look(page, 'a service that is down')
      await s.go(page, '/', 'Overview')
      await s.sees(page.locator('[data-broken="BR"]'))
      await s.go(page, '/services/www.example.com', 'www.example.com')
      await s.sees(page.locator('path[data-country="BR"][data-shaded]'))
      assert.equal(await page.locator('[data-broken]').count(), 0)
      await s.go(page, '/services', 'Services')
      await state('Services', /shop/, 'served elsewhere')
    })
    await s.step('a service whose inside is down is down, although its outside is up', async () => {
      await service(
        'git.example.com',
        { pool: 'web-eu-central' },
        { inside: { sources: ['10.0.0.0/8'], steer: { pool: 'web-us-east' } } },
      )
      await state('Services', /git\./, 'inside down')
      const steering = page.getByRole('table', { name: 'Services' }).getByText('inside: pool web-us-east')
      assert.ok(await steering.evaluate((el) => el.scrollWidth <= el.clientWidth), 'the inside steering is cut off')
      await s.look(page, 'inside down')
      await s.go(page, '/', 'Overview')
      await s.sees(users.getByRole('heading', { name: '2 of 4 services are down' }))
      await users.getByRole('link', { name: 'git.example.com' }).click()
      await s.sees(page.getByText('inside down'))
      await s.put('DELETE', '/services/git.example.com')
    })
    await s.step('Health lists the failure first, even if its name belongs on a later page', async () => {
      const first = page.getByRole('table', { name: 'Servers' }).locator('[role=row][data-index="0"]')
      await s.go(page, '/health', 'Health')
      await s.sees(first.getByText('a (127.0.1.1)'))
      await s.look(page, 'health')
      await pool('many', 'eu-central', {
        endpoints: Array.from({ length: 210 }, (_, i) => ({ name: `e${i}`, address: `127.0.9.${i + 1}` })),
      })
      await s.go(page, '/health', 'Health')
      await s.sees(page.getByRole('button', { name: 'Next 200' }))
      await s.sees(first.getByText('a (127.0.1.1)'))
      await s.put('DELETE', '/pools/many?force=true')
    })
    await s.step('labels of regions that are close together do not overlap, and no figure is cut off', async () => {
      for (const [name, iata] of Object.entries({
        'eu-west-london': 'LHR',
        'eu-west-paris': 'CDG',
        'eu-amsterdam': 'AMS',
        'us-new-york': 'JFK',
        'ap-new-zealand': 'AKL',
      })) {
        await s.put('PUT', `/regions/${name}`, { name, place: { iata } })
      }
      await s.go(page, '/', 'Overview')
      await s.sees(page.locator('svg [aria-label^="ap-new-zealand"]'))
      await s.look(page, 'many regions')
      for (const width of s.phone ? [390] : [1440, 1366, 1220, 800]) {
        await page.setViewportSize({ width, height: s.variant.height })
        await s.until(
          `nothing overlaps at ${width} pixels`,
          async () => assert.deepEqual(await page.evaluate(flaws), []),
          5_000,
        )
      }
    })
    await s.step("the regions' buttons are in sight on a small laptop", async () => {
      await page.setViewportSize({ width: 1280, height: s.variant.height })
      const table = page.getByRole('table', { name: 'Regions' })
      await s.until('the table fits', async () =>
        assert.equal(await table.evaluate((el) => el.scrollWidth - el.clientWidth), 0),
      )
      await s.look(page, 'small laptop')
    })
  },
}
