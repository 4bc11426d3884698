/** Maintenance: drain a region, follow its countdown, and bring it back. */
import assert from 'node:assert/strict'

const service = '/services/www.example.com'

/** The seconds that a countdown shows. */
async function seconds(timer) {
  const [, m, s] = /(\d+):(\d\d)/.exec(await timer.innerText())
  return m * 60 + Number(s)
}

export default {
  title: 'a drain counts down to "safe to power off", apart from faults',
  gate: true,
  order: 4,
  variants: true,
  async run(s) {
    const page = await s.login()
    const regions = page.getByRole('table', { name: 'Regions' })
    const row = regions.getByRole('row').filter({ has: page.getByRole('link', { name: 'eu-central', exact: true }) })
    const planned = page.getByRole('region', { name: 'Planned work' })
    const users = page.getByRole('region', { name: 'Your users' })
    const control = async (body) =>
      (await s.put('POST', '/controls', { action: 'drain', reason: 'CHG-2', ...body })).body.id
    const declared = (await s.put('GET', service)).body
    await s.put('PUT', service, { ...declared, ttl: 20 }) // a countdown that a slow machine cannot miss
    await s.go(page, '/', 'Overview')
    await s.put('PUT', service, declared) // resolvers may still hold the longer TTL
    await s.step('the dialog shows who moves and needs a reason', async () => {
      const box = await s.open(page, row.getByRole('button', { name: 'Drain' }))
      await s.sees(box.getByText('Drain eu-central?'))
      await s.sees(box.getByText(/www\.example\.com: [\d.]+ % of all clients/))
      assert.equal(await box.getByRole('button', { name: 'Drain' }).isEnabled(), false)
      await s.look(page, 'dialog')
      await box.getByLabel('Reason').fill('CHG-1, kernel upgrade')
      await box.getByRole('button', { name: 'Drain' }).click()
    })
    await s.step('the overview counts down until the node reports the drain complete', async () => {
      await s.sees(planned.getByText(/^Keep it running for \d:\d\d$/))
      await s.sees(planned.getByText('Safe to power off', { exact: true }), 90_000)
      const [drain] = (await s.put('GET', '/controls')).body.items
      assert.equal(drain.window.state, 'drained')
      await s.sees(planned.getByText(`CHG-1, kernel upgrade · token ${drain.actorName}`))
      await s.sees(users.getByRole('heading', { name: /^eu-central is drained; its clients are sent to / }))
      await s.sees(users.getByRole('button', { name: /^Undrain/ }))
      assert.equal(await users.locator('code').count(), 0, 'a command is shown beside the button')
      await s.look(page, 'drained')
      await s.sees(page.getByRole('link', { name: 'drained eu-central' }))
      await s.sees(page.locator('svg [aria-label^="eu-central"][aria-label$="drained"]'))
      assert.ok(!(await page.locator('main').innerText()).includes(drain.actor), 'a token id is shown')
    })
    await s.step('the service page shows the drain too', async () => {
      await s.go(page, service, 'www.example.com')
      const endpoint = page.getByRole('table', { name: 'Servers' }).getByRole('row', { name: /eu-central/ })
      await s.sees(endpoint.getByText('drained: CHG-1, kernel upgrade'))
      const [{ createdAt }] = (await s.put('GET', '/controls')).body.items
      assert.equal(Date.parse(await endpoint.locator('time').getAttribute('datetime')), Date.parse(createdAt))
      await s.axe(page, 'service with a control')
      await s.go(page, '/', 'Overview')
    })
    await s.step('the control links to its page, where it is lifted', async () => {
      await planned.getByRole('link', { name: 'eu-central' }).click()
      await s.sees(page.getByRole('table', { name: 'Nodes' }).getByText('applied').nth(2))
      await s.sees(page.getByRole('link', { name: 'a (127.0.2.1)' }))
      await s.look(page, 'control')
      await s.confirm(page, 'Undrain', { reason: 'it’s done, 完了', fill: () => s.look(page, 'lift') })
      await page.getByRole('link', { name: 'Go to the overview' }).click()
      await s.sees(page.locator('svg [aria-label^="eu-central"][aria-label$=": up"]'))
      await s.sees(page.getByText('it’s done, 完了'))
      await s.gone(planned)
    })
    await s.step('ramps, scheduled drains and overrides are planned work too', async () => {
      const ids = [
        await control({ target: 'region/eu-central', ramp: { steps: [60, 30, 0], every: '10m' } }),
        await control({ target: 'pool/web-ap-southeast', action: 'force-down' }),
        await control({ target: 'region/ap-southeast', startsIn: '3h' }),
      ]
      await s.sees(planned.getByText(/^Starts in \d:\d\d:\d\d$/))
      await s.sees(page.getByRole('link', { name: 'scheduled a drain for ap-southeast' }))
      await s.sees(planned.getByText('Forced down'))
      await s.sees(page.locator('svg [aria-label^="ap-southeast"][aria-label$="down"]'))
      await s.sees(users.getByRole('heading', { name: / is (limited to|forced down)/ }))
      await s.look(page, 'planned work')
      const fast = await s.login() // a browser whose clock is an hour ahead
      await fast.clock.setSystemTime(Date.now() + 3_600_000)
      await s.go(fast, '/', 'Overview')
      const timer = fast.getByText(/^Keep it running for about/)
      const left = await seconds(timer)
      assert.ok(left > 660 && left < 1500, `${left} s left, with two steps of 10 min to go`)
      await s.until('the countdown runs', async () => assert.ok((await seconds(timer)) < left))
      await fast.close()
      for (const id of ids) await s.put('DELETE', `/controls/${id}`)
    })
    await s.step('a safety rule disables the button and gives the reason', async () => {
      await s.put('PUT', '/safety-rules/keep-three', { name: 'keep-three', atLeast: { regions: 3 } })
      await s.until('the button says why', async () =>
        s.refused(page, row.getByRole('button', { name: 'Drain' }), /keep-three/),
      )
      await s.axe(page, 'overview with a safety rule')
    })
    await s.put('DELETE', '/safety-rules/keep-three')
  },
}
