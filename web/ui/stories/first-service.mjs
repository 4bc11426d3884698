import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

export default {
  title: 'create a service with two pools in an empty cluster',
  fresh: true,
  variants: true,
  order: 20,
  async run(s) {
    const page = await s.login()
    const f = forms(s, page)
    const { http } = await f.stored('/monitors/web')
    await s.put('DELETE', '/safety-rules/keep-names')
    await s.put('PUT', '/config?force=true', {})
    for (const { name } of (await f.stored('/zones')).items) await s.put('DELETE', `/zones/${name}`)
    const revision = async () => Number(JSON.parse((await s.put('GET', '/zones')).etag.replace('W/', '')))
    let state = 'warnings' // a real check would query the Internet
    await page.route('**/api/v1/zones/*/delegation*', (route) => route.fulfill({ json: { state } }))
    const before = await revision()

    await s.step('the overview leads to the form, which names the missing fields', async () => {
      await s.go(page, '/', 'Overview')
      await s.sees(page.getByText('Create your first service'))
      await s.look(page, 'empty overview')
      await page.getByRole('link', { name: 'New service' }).click()
      await f.button('Create service').click()
      await f.error('Hostname', /required/)
    })
    await s.step('the full form takes the hostname, pools, regions and monitor', async () => {
      await f.fill({ Hostname: 'app.example.org' })
      await f.button('Full form').click()
      await f.select('Type of steering', 'Nearest')
      await f.pick('Region', 'virginia', f.group('New pool 1'))
      await f.fill({ Address: '127.0.1.1' }, f.group('New pool 1'))
      await f.pick('Region', 'frankfurt', f.group('New pool 2'))
      await f.fill({ Address: '127.0.2.300' }, f.group('New pool 2'))
      await f.error('Address', /127\.0\.2\.300/, f.group('New pool 2'))
      await f.fill({ Address: '127.0.2.1' }, f.group('New pool 2'))
      await f.select('Type', 'HTTP')
      await f.fill({ Port: String(http.port) })
    })
    await s.step('a rename may pass through the name of another pool', async () => {
      for (const Name of ['app-1', '', 'app-eu']) await f.fill({ Name }, f.group('New pool 2'))
      await s.sees(f.preview.getByText('pool/app-eu'))
      await s.sees(f.preview.getByRole('row', { name: /United States northern-virginia/ }))
      await s.look(page, 'form')
    })
    await s.step('one revision creates everything', async () => {
      await f.save('Create service')
      assert.equal(await revision(), before + 1)
      assert.deepEqual((await f.stored('/services/app.example.org')).steer, {
        nearest: [{ pool: 'app-1' }, { pool: 'app-eu' }],
      })
      assert.equal((await f.stored('/monitors/health')).http.host, 'app.example.org')
      await s.sees(page.getByText('2/2 up'), 90_000)
      assert.deepEqual((await f.stored('/explain?name=app.example.org&client=country/DE')).distribution[0].answers, [
        '127.0.2.1',
      ])
      await s.look(page, 'service')
    })
    await s.step('the overview still lists what is left to do', async () => {
      await s.go(page, '/', 'Overview')
      await s.sees(page.getByRole('listitem').filter({ hasText: 'Create your first service' }).getByText('done'))
      await s.sees(page.getByRole('link', { name: 'Show the records' }))
      await s.look(page, 'checklist')

      state = 'ok'
      await page.reload()
      await s.sees(page.getByRole('listitem').filter({ hasText: 'Delegate example.org' }).getByText('done'))
    })
    await s.step('the short form needs only a name, a URL and servers', async () => {
      await s.go(page, '/new/service')
      await f.fill({ Hostname: 'app.example.org', 'URL to check': `http://www.example.net:${http.port}/` })
      await f.fill({ Address: '127.0.1.1', Region: 'us-east' }, f.group('Server 1'))
      await f.fill({ Address: '127.0.2.1', Region: 'dc2' }, f.group('Server 2'))
      await f.button('Full form').click()
      await f.button('Back to the short form').click()
      await f.error('Hostname', /taken/)
      await f.error('Location', /where region dc2 is/, f.group('Server 2'))

      await f.fill({ Hostname: 'www.gtm.example.net' })
      await f.fill({ Location: 'FRA' }, f.group('Server 2'))
      await f.select('Send clients to', 'The first healthy region, in this order')
      await s.sees(f.preview.getByText('will send its clients to us-east'))
      await s.sees(f.preview.getByText('Region dc2 is near Frankfurt'))
      await s.sees(f.preview.getByRole('link', { name: 'Prepare your servers and clients' }))
      await s.look(page, 'short form')

      await f.save('Create service')
      await s.sees(page.getByText('gtm.example.net. 3600 NS ns3.gtm.example.net.'))
      assert.equal((await f.stored('/monitors/www')).http.host, 'www.example.net:8000')
      await s.look(page, 'records to add')
    })
    await s.step('the full form takes over what was entered', async () => {
      await s.go(page, '/new/service')
      await f.fill({ Hostname: 'mq.gtm.example.net', 'URL to check': `tcp://:${http.port}` })
      await f.fill({ Address: '127.0.1.1', Region: 'us-east' }, f.group('Server 1'))
      await f.button('Full form').click()
      await f.fill({ TTL: '45' })
      await f.save('Create service')
      const { ttl, steer } = await f.stored('/services/mq.gtm.example.net')
      assert.deepEqual({ ttl, steer }, { ttl: 45, steer: { pool: 'mq-us-east' } })
    })
  },
}
