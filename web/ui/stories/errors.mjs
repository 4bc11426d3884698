/** A region whose probes pass while its real requests fail. */
export default {
  title: 'a region that fails its real requests is named, and can be drained',
  fresh: true,
  async run(s) {
    const page = await s.login()
    const users = page.getByRole('region', { name: 'Your users' })

    await s.step('the overview names the endpoint, and offers a drain', async () => {
      await s.go(page, '/', 'Overview')
      await s.world.faults('errors', 'us-east')
      await s.sees(users.getByRole('heading', { name: /a \(127\.0\.1\.1\) fails most of its requests/ }), 60_000)
      await s.sees(users.getByRole('button', { name: /Drain/ }))
      await s.sees(page.getByRole('row', { name: /us-east/ }).getByText('degraded'))
      await s.look(page, 'overview')
    })
    await s.step("the endpoint's page gives the share of errors", async () => {
      await s.go(page, '/health', 'Health')
      await page.getByRole('link', { name: 'a (127.0.1.1)' }).click()
      await s.sees(page.getByText(/% of .* recent requests/))
      await s.look(page, 'endpoint')
    })
    await s.step('the capacity page does not call that ok', async () => {
      await s.go(page, '/capacity', 'Capacity')
      await s.sees(page.getByRole('note').getByText(/fails most of its requests/))
      await s.sees(page.locator('main').getByText('with errors', { exact: true }), 60_000)
      await s.look(page, 'capacity')
    })
  },
}
