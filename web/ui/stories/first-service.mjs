import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

export default {
  title: 'create a service with two pools in an empty cluster',
  short: true,
  fresh: true,
  variants: true,
  order: 20,
  async run(s) {
    const page = await s.login()
    const f = forms(s, page)
    const { http } = await f.stored('/monitors/web')
    await s.put('PUT', '/config?force=true', {})
    for (const { name } of (await f.stored('/zones')).items) await s.put('DELETE', `/zones/${name}`)
    const revision = async () => Number(JSON.parse((await s.put('GET', '/zones')).etag.replace('W/', '')))
    const before = await revision()

    await s.step('the overview leads to the form, which names the missing fields', async () => {
      await s.go(page, '/', 'Overview')
      await s.sees(page.getByText('Create your first service'))
      await s.look(page, 'empty overview')
      await page.getByRole('link', { name: 'New service' }).click()
      await f.button('Create service').click()
      await f.error('Hostname', /required/)
    })
    await s.step('one form takes the hostname, pools, regions and monitor', async () => {
      await f.fill({ Hostname: 'app.example.org' })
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
  },
}
