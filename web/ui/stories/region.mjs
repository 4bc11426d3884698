/** A region is added: as a draft that others can look at, then used by a service, and seen on the map. */
export default {
  title: 'add a region', order: 9,
  async run(s) {
    const page = await s.login()
    const { body: www } = await s.put('GET', '/services/www.example.com')
    await s.step('region and pool are proposed as one', async () => {
      await s.go(page, '/changes/new', 'Propose a change')
      await s.choose(page, s.field(page, 'Object'), 'New objects, or several at once')
      const text = page.getByLabel('YAML or JSON')
      await text.fill('{"regions": [')
      await s.sees(page.getByRole('button', { name: 'Line 1, column 14' }))
      await text.fill('regions:\n  - name: sa-east\n    place: {iata: XXXX}\n')
      await s.sees(page.getByRole('button', { name: 'Line 3, column 19' }))
      await s.look(page, 'document with an error')
      await text.fill(JSON.stringify({
        regions: [{ name: 'sa-east', place: { iata: 'GRU' }, provider: 'aws' }],
        pools: [{ name: 'web-sa-east', region: 'sa-east', monitor: 'web', endpoints: [{ name: 'a', address: '127.0.1.1' }] }],
        services: [{ ...www, steer: { nearest: [...www.steer.nearest, { pool: 'web-sa-east' }] } }],
      }, null, 2))
      await s.sees(page.getByRole('list', { name: 'Creates' }).getByText('region/sa-east'))
      await s.field(page, 'Draft title').fill('São Paulo')
      await page.getByRole('button', { name: 'Create draft' }).click()
      await s.sees(page.getByRole('heading', { level: 1, name: 'São Paulo' }))
      await s.sees(page.getByText('3/3 → 3/4')) // nobody is moved before the new one is known to be well
      await s.axe(page, 'draft of a region')
    })
    await s.step('published, it is on the map and answers its part of the world', async () => {
      await s.confirm(page, 'Publish', { reason: 'CHG-6' })
      await s.sees(page.getByText('Published as revision'))
      await s.go(page, '/', 'Overview')
      await s.sees(page.locator('svg [aria-label^="sa-east"][aria-label$=": up"]'), 60_000)
      await s.until('it answers a part of the world', async () => {
        const brazil = (await s.put('GET', '/answers')).body.countries.find((c) => c.country === 'BR')
        if (!brazil.distribution.some((d) => d.region === 'sa-east')) throw new Error(JSON.stringify(brazil))
      })
      await s.sees(page.getByRole('table', { name: 'Regions' }).getByRole('row', { name: /sa-east/ }).getByText('not reported')) // the demo sends no load for it
    })
    await s.put('PUT', '/services/www.example.com', www)
    await s.put('DELETE', '/pools/web-sa-east')
    await s.put('DELETE', '/regions/sa-east')
  },
}
