/** A region that fails half of its requests, and the report of a real failover. */
export default {
  title: 'an unreliable region is named with its rate, and a failover is reported under Incidents',
  variants: true,
  fresh: true,
  async run(s) {
    const page = await s.login()
    const users = page.getByRole('region', { name: 'Your users' })

    await s.step('a failover that is over is listed under Incidents, and its old address leads there', async () => {
      await s.go(page, '/incidents', 'Incidents')
      await s.world.faults('break', 'ap-southeast')
      await s.sees(page.getByRole('table', { name: 'Incidents' }).getByText(/^ongoing/), 60_000)
      await s.world.faults('heal', 'ap-southeast')
      const link = page.getByRole('table', { name: 'Past failovers' }).getByRole('link')
      await s.sees(link, 120_000)
      await s.look(page, 'incidents')
      const id = await link.first().innerText()
      await page.goto(`/drills/reports/${id}`)
      await page.waitForURL(`/incidents/${id}`)
      await s.sees(page.getByText('Report of an automatic failover'))
      await s.sees(page.getByText(/went from ap-southeast to/))
      await s.look(page, 'report')
    })
    await s.step("the service's bar leads to its incidents, which say where a country's clients went", async () => {
      await s.go(page, '/services/www.example.com', 'www.example.com')
      await s.sees(page.getByRole('img', { name: /^The last 90 days: .*served elsewhere/ }))
      await s.sees(page.getByRole('link', { name: 'a (127.0.3.1)' })) // the endpoints push the panel down
      await s.sees(page.locator('dt:text-is("Clients sent to a failed pool") + dd b', { hasText: /^[1-9]/ }))
      await s.look(page, 'availability')
      await s.choose(page, s.field(page, 'Period of availability'), /\d{4}$/)
      await s.sees(page.getByRole('img', { name: /^\w+ \d{4}: up/ }))
      await s.choose(page, s.field(page, 'Period of availability'), 'The last 90 days')
      await page.getByRole('link', { name: 'Its incidents' }).click()
      await page.getByLabel('Clients’ country').fill('SG')
      await page.getByRole('button', { name: 'Filter', exact: true }).click()
      await page.getByRole('table', { name: 'Incidents' }).getByRole('link').first().click()
      await s.sees(page.getByRole('heading', { level: 1, name: /^Region ap-southeast went down$/ }))
      await s.sees(page.locator('[data-country=AU][data-shaded]'))
      await s.look(page, 'incident')
      const moved = page.getByRole('list', { name: 'Who moved' })
      await moved
        .getByRole('button', { name: /more countries$/ })
        .first()
        .click()
      await s.sees(moved.getByText(/Singapore/))
    })
    await s.step('the incident has its events in order with the error, and links the server', async () => {
      const timeline = page.getByRole('list', { name: 'Timeline' })
      await s.sees(timeline.locator('[data-kind=probe] ~ [data-kind=verdict] ~ [data-kind=recovery]'))
      await s.sees(timeline.getByText(/went down: .*refused/))
      await page.getByRole('list', { name: 'Failed servers' }).getByRole('link').click()
      await s.sees(page.getByRole('row', { name: /127\.0\.3\.1/ }))
    })
    await s.step('the overview, Health and the endpoint call a half-broken region unreliable', async () => {
      // The demo's monitor would also mark it down at random, and the history shows failed probes only while it is up.
      const { body: monitor } = await s.put('GET', '/monitors/web')
      await s.put('PUT', '/monitors/web', { ...monitor, fall: 20 })
      await s.world.faults('degrade', 'us-east')
      await s.go(page, '/', 'Overview')
      await s.sees(users.getByRole('heading', { name: /^us-east is unreliable/ }), 120_000)
      await s.sees(users.getByText(/\d+% of probes failed/))
      await s.look(page, 'overview')
      await s.go(page, '/health', 'Health')
      await s.sees(page.getByRole('row', { name: /127\.0\.1\.1/ }).getByText(/unreliable/), 60_000)
      await s.look(page, 'health')
      await page.getByRole('link', { name: 'a (127.0.1.1)' }).click()
      await s.sees(page.getByText('Failed probes'))
      await s.look(page, 'endpoint')
    })
    await s.step("the service's history shows that probes failed", async () => {
      await s.go(page, '/services/www.example.com?over=1h', 'www.example.com')
      await s.sees(page.getByRole('img', { name: /^a \(127\.0\.1\.1\) .* failed many probes$/ }), 120_000)
      await s.look(page, 'service')
    })
  },
}
