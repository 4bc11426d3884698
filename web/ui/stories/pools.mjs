/** A pool that still has a working server, but fewer than it needs. */
export default {
  title: 'a pool below its minAvailable is down, and its region only degraded',
  fresh: true,
  async run(s) {
    const page = await s.login()
    const { body: pool } = await s.put('GET', '/pools/web-us-east')
    const endpoints = [pool.endpoints[0], { name: 'dead', address: '127.0.1.99' }]
    await s.put('PUT', '/pools/pair', { ...pool, name: 'pair', minAvailable: 2, endpoints })

    await s.step('the pool is down', async () => {
      await s.go(page, '/pools', 'Pools')
      await s.sees(page.getByRole('row', { name: /pair/ }).getByText('down'), 60_000)
      await s.look(page, 'pools')
    })
    await s.step('the region is degraded', async () => {
      await s.go(page, '/', 'Overview')
      await s.sees(page.getByRole('row', { name: /us-east/ }).getByText('degraded'))
      await s.look(page, 'overview')
    })
  },
}
